data "cloudlicenses_usage" "this_month" {
  license_id = "lic-vector-acme-2027-001"
  start_date = formatdate("YYYY-MM-01", plantimestamp())
  end_date   = formatdate("YYYY-MM-DD", plantimestamp())
}

output "peak" {
  value = data.cloudlicenses_usage.this_month.totals.peak_in_use
}
