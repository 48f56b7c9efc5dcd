variable "first_day" {
  type        = string
  description = "The contract's first day, as YYYY-MM-DD. Past days are invoiced too."
}

variable "last_day" {
  type        = string
  description = "The contract's last day, as YYYY-MM-DD."
}

resource "cloudlicenses_license" "acme" {
  crm_opportunity_id = "SF-00204711"
  crm_account_id     = "ACC-10442"
  customer_name      = "Acme GmbH"
  tenant_id          = "acme"
  product_id         = cloudlicenses_product.cad.product_id
  version            = ">=8.0.0"

  total_licenses     = 20
  commit_qty         = 5
  max_overage        = 15
  commit_fee_monthly = 5000
  overage_per_use    = 499.90
  currency           = "EUR"

  weights = {
    viewer = {} # 1 unit
    solver = { units = 4, version = "<=2027" }
  }
  attributes = { edition = "pro" }

  start_date = var.first_day
  end_date   = var.last_day
  auto_renew = true

  lifecycle {
    prevent_destroy = true # a revocation can't be undone
  }
}
