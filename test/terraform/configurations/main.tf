provider "vault" {}

variable "ttl" {
  description = "Most resources depend on it, so that one new value changes them all"
  type        = number
}

variable "servers" {
  description = "The addresses and logins of the test's servers"
  type        = any
}
