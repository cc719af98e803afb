# Needs HCLOUD_TOKEN, the command `hcloud`, and an existing private network that you can reach: deploy from a server
# in it, or through a VPN. `members` becomes a new subnet of it.

terraform {
  required_providers {
    quorate = {
      source  = "quorate/quorate"
      version = "~> 0.1.0"
    }
    hcloud = {
      source  = "hetznercloud/hcloud"
      version = "~> 1.68"
    }
  }
}

locals {
  zones         = { a = "fsn1", b = "nbg1", c = "hel1" }
  entry         = { address = "vault.example.com", virtual = false }
  members       = ["10.0.1.0/24"]
  state_command = "hcloud server describe \"$QUORATE_MACHINE_ID\" -o 'format={{.Status}}' | sed 's/^off$/stopped/'"

  # Keep every argument of a server here: only then does its change replace the servers. Elsewhere it has no effect.
  server = { image = "debian-13", type = "cx23", subnet = hcloud_network_subnet.subnet.id }

  # What belongs to one server, the server first.
  resources = ["hcloud_server.vm", "hcloud_server_network.card"]
  servers = {
    for slot, generation in quorate_generation.slots : slot => {
      generation = generation.id
      id         = hcloud_server.vm[slot].id
      address    = hcloud_server_network.card[slot].ip
    }
  }
}

data "hcloud_network" "network" {
  name = "vault"
}

resource "hcloud_network_subnet" "subnet" {
  network_id   = data.hcloud_network.network.id
  type         = "cloud"
  network_zone = "eu-central"
  ip_range     = local.members[0]
}

resource "hcloud_server" "vm" {
  for_each    = local.zones
  name        = quorate_generation.slots[each.key].name
  user_data   = quorate_generation.slots[each.key].user_data
  location    = each.value
  image       = local.server.image
  server_type = local.server.type

  # Every resource of a server needs these three. Without them a provider may stop or wipe a server that votes.
  lifecycle {
    create_before_destroy = true
    ignore_changes        = all
    replace_triggered_by  = [quorate_generation.slots[each.key].id]
  }
}

resource "hcloud_server_network" "card" {
  for_each  = local.zones
  server_id = hcloud_server.vm[each.key].id
  subnet_id = local.server.subnet

  lifecycle {
    create_before_destroy = true
    ignore_changes        = all
    replace_triggered_by  = [quorate_generation.slots[each.key].id]
  }
}
