# What Platform.machines() declares, but for the servers and their generations: Terraform can tie the replacement of one
# resource to another only within a module, so those two stand side by side in the caller's.

terraform {
  required_providers {
    quorate = {
      source  = "quorate/quorate"
      version = "~> 0.1.0"
    }
  }
}

locals {
  name     = "vault"
  is_trial = var.custody == null
  packages = var.entry.virtual ? ["keepalived"] : []

  last_number = var.entry.virtual ? tonumber(split(".", var.entry.address)[3]) : 0
  virtual_ip = {
    address   = var.entry.address
    router_id = local.last_number == 0 ? 255 : local.last_number
    port      = 8200
    node_port = 8200
  }
  # A change of this replaces the machines. Their networks change in place.
  from_birth = merge({}, [for virtual in [var.entry.virtual] : { virtual_ip = local.virtual_ip } if virtual]...)
  identity = jsonencode(merge(
    { access = { operators = var.operators, members = var.members, balancers = var.clients } },
    local.from_birth
  ))
}

resource "quorate_operator" "operator" {
  environment = var.environment
  site        = { type = "machines", state_command = var.state_command, console_command = var.console_command }
}

resource "quorate_image" "image" {
  environment = var.environment
  form        = "stock"
  engine      = merge(var.engine, { policy = local.is_trial ? "lab" : "vendor" })
}

resource "quorate_stock_machine" "machines" {
  for_each    = var.zones
  environment = var.environment
  slot        = each.key
  zone        = each.value
  image       = quorate_image.image.digest
  generation  = var.servers[each.key].generation
  server_id   = var.servers[each.key].id
  address     = var.servers[each.key].address
  identity    = local.identity
  packages    = local.packages

  lifecycle {
    create_before_destroy = true
    # A provider may report no address while a server is off.
    ignore_changes = [address]
  }
}

resource "quorate_member" "members" {
  for_each         = quorate_stock_machine.machines
  environment      = var.environment
  machine_id       = each.value.id
  address          = each.value.address
  slot             = each.value.slot
  zone             = each.value.zone
  image            = each.value.image
  engine_version   = var.engine.version
  cluster_name     = local.name
  balancer_address = var.entry.address

  lifecycle {
    create_before_destroy = true
  }
}

resource "quorate_cluster" "cluster" {
  environment      = var.environment
  name             = local.name
  engine           = var.engine
  balancer_address = var.entry.address
  seal             = { type = "peers" }
  custody = {
    type       = local.is_trial ? "lab" : "pgp"
    shares     = local.is_trial ? 5 : length(var.custody.recipients)
    threshold  = local.is_trial ? 3 : var.custody.threshold
    recipients = local.is_trial ? [] : var.custody.recipients
  }
  members = {
    for slot, member in quorate_member.members : slot => {
      machine_id = member.machine_id
      address    = member.address
      slot       = member.slot
      zone       = member.zone
      image      = member.image
      version    = member.engine_version
    }
  }
  deletion_protection = var.deletion_protection
}

output "generations" {
  description = "For each slot, the arguments of its quorate_generation."
  value = {
    for slot, zone in var.zones : slot => {
      environment = var.environment
      zone        = zone
      image       = quorate_image.image.digest
      settings    = sha256(jsonencode([local.from_birth, local.packages, var.server_arguments]))
    }
  }
  # User data holds the operator's public key.
  depends_on = [quorate_operator.operator]
}

output "address" {
  description = "For VAULT_ADDR."
  value       = "https://${var.entry.address}:8200"
}
