# A cluster on the servers of servers.tf, which is all that changes for another provider.
# Install Quorate's provider with `npx quorate provider install`, put the share holders' armored public keys into
# holders/, then `terraform init` and `terraform apply`.

provider "quorate" {
  project_dir = "."
}

module "vault" {
  source      = "../modules/cluster"
  environment = "prod"
  engine      = { name = "openbao", version = "2.7.2" }
  custody = {
    recipients = [for name in sort(fileset(path.module, "holders/*.asc")) : file("${path.module}/${name}")]
    threshold  = 2
  }

  zones            = local.zones
  entry            = local.entry
  members          = local.members
  state_command    = local.state_command
  server_arguments = local.server
  servers          = local.servers
}

# A name and user data for each server. A new generation is the only way in which a server changes.
resource "quorate_generation" "slots" {
  for_each    = module.vault.generations
  slot        = each.key
  environment = each.value.environment
  zone        = each.value.zone
  image       = each.value.image
  settings    = each.value.settings
  resources   = [for resource in local.resources : "${resource}[\"${each.key}\"]"]

  lifecycle {
    create_before_destroy = true
  }
}

output "address" {
  value = module.vault.address
}
