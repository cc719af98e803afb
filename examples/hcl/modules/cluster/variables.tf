variable "environment" {
  description = "Name of the environment, as the commands of Quorate take it."
  type        = string
}

variable "engine" {
  description = "vault or openbao, and its version. Another version replaces the servers, new before old."
  type        = object({ name = string, version = string })
}

variable "zones" {
  description = "The zone of each slot, for example { a = \"fsn1\", b = \"nbg1\", c = \"hel1\" }."
  type        = map(string)

  validation {
    condition     = contains([1, 3, 5, 7], length(var.zones))
    error_message = "A cluster has 1 (development), 3, 5 or 7 nodes: name that many slots."
  }
}

variable "server_arguments" {
  description = "All arguments of the servers that do not come from their generation. A change replaces the servers."
  type        = any
}

variable "servers" {
  description = "For each slot: the id of the generation that its server was made with, the server's own id, and its IPv4 address."
  type        = map(object({ generation = string, id = string, address = string }))
}

variable "entry" {
  description = "DNS name or IPv4 address at which clients reach the cluster. With virtual = true the nodes hold that address themselves, by VRRP."
  type        = object({ address = string, virtual = bool })

  validation {
    condition     = !var.entry.virtual || can(cidrnetmask("${var.entry.address}/32"))
    error_message = "A virtual address is a free IPv4 address of the servers' network, for example 10.0.0.10."
  }
}

variable "custody" {
  description = "Armored public keys of the share holders, and how many of them are needed. With null the shares are files in the project: for trials only."
  type        = object({ recipients = list(string), threshold = number })
}

variable "members" {
  description = "Networks (CIDR) in which the servers have their addresses. A change replaces the servers."
  type        = list(string)
  default     = ["10.0.0.0/8", "172.16.0.0/12", "192.168.0.0/16"]
}

variable "operators" {
  description = "Networks (CIDR) from which people and pipelines deploy and operate. A change replaces the servers."
  type        = list(string)
  default     = ["10.0.0.0/8", "172.16.0.0/12", "192.168.0.0/16"]
}

variable "clients" {
  description = "Networks (CIDR) of clients, of a load balancer, and of Prometheus. A change replaces the servers."
  type        = list(string)
  default     = ["10.0.0.0/8", "172.16.0.0/12", "192.168.0.0/16"]
}

variable "state_command" {
  description = "Shell command that prints running, stopped or gone for the server QUORATE_MACHINE_ID."
  type        = string
  default     = null
}

variable "console_command" {
  description = "Shell command that prints the serial console of the server QUORATE_MACHINE_ID."
  type        = string
  default     = null
}

variable "deletion_protection" {
  description = "Whether destroying the cluster is refused."
  type        = bool
  default     = true
}
