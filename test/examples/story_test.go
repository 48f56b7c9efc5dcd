package examples

// tell runs all examples. Each finds what those before it have left.
func (s *story) tell() {
	s.signUp()
	s.sell()
	s.work()
	s.report()
	s.invoice()
	s.amend()
	s.sellMore()
	s.manageKeys()
	s.configure()
	s.managePeople()
	s.leave()
}

// signUp creates the vendor Vector and its customer Mercedes.
func (s *story) signUp() {
	s.run("visitor-plans", "visitor-regions")
	s.publish(s.run("vendor-registerVendor"), "verification")
	s.run("vendor-verifyVendor")
	s.actual["TOKEN_FROM_THE_EMAIL"] = s.mailedTo("licensing@vector.example")
	s.run("operator-outbox", "operator-deadMails", "vendor-setPassword")
	s.credentials["vendorUser"] = s.run("vendor-login").Text("token")
	s.credentials["vendor"] = s.run("vendorUser-generateVendorKey").Text("api_key")
	s.run("visitor-register", "operator-setDNS", "visitor-verify")
	s.actual["TOKEN_FROM_THE_EMAIL"] = s.mailedTo("admin@mercedes.example")
	s.run("admin-setPassword")
	s.credentials["admin"] = s.run("admin-login").Text("token")
	s.run("admin-me", "admin-listSessions")
}

// logIn replaces the sessions, which end when the clock jumps.
func (s *story) logIn() {
	s.credentials["admin"], s.credentials["vendorUser"] = s.send("admin-login").Text("token"), s.send("vendor-login").Text("token")
}

// sell delivers the first license.
func (s *story) sell() {
	s.run("vendor-createProduct", "vendor-changeProduct", "vendor-products", "vendor-product", "vendor-registerRelease",
		"vendor-releases", "admin-createWebhook", "vendor-quoteLicense", "vendor-generateLicense-waiting",
		"vendor-waitingCustomers", "admin-listLinkedVendors", "admin-acceptVendor", "vendor-amendLicense-seat-terms",
		"vendor-amendLicense-renew", "vendor-getPackage", "vendor-listCustomers", "vendor-searchCustomers",
		"vendor-updateCustomer", "vendor-putContact", "vendor-contacts", "admin-listDeliveries", "admin-updateWebhook",
		"admin-listWebhooks", "admin-rotateWebhook", "admin-replayDelivery", "admin-testWebhook", "admin-removeWebhook")
}

// work uses the license, and runs into overage.
func (s *story) work() {
	s.credentials["app"] = s.run("admin-generateKey").Text("api_key")
	s.run("app-previewCheckout", "admin-events", "app-heartbeat", "app-listLeases", "admin-listLeases", "admin-audit",
		"admin-audit-csv", "admin-showAuditHead", "admin-verifyOwnAudit", "admin-verifyOwnAudit-signed",
		"admin-downloadAuditArchive", "vendor-audit", "app-checkout-wait", "app-checkout-ticket", "app-listQueue",
		"admin-listQueue", "app-leaveQueue", "app-batch", "admin-leaveQueue", "app-checkout-retry")
	s.run("app-checkout-retry")
	s.actual[anyRequest] = s.run("app-checkout-refused").Text("request_id")
	s.run("operator-findRequest")
	delete(s.actual, anyRequest)
	s.run("admin-alerts", "admin-today", "vendor-today", "admin-acknowledgeAlert", "admin-resolveAlert", "app-listLicenses",
		"app-getLicense", "admin-listLicenses", "admin-getLicense", "vendor-listLicenses", "vendor-getLicense",
		"admin-freeSeats", "admin-nextUses", "admin-askLeaseBack")
	s.setClock("2025-11-04 09:03")
	s.run("admin-releaseLease", "app-heartbeat-idle", "app-returnLease", "app-heartbeat-ended", "app-jwks", "app-problem",
		"app-openapi", "app-health")
}

// report reads what that use comes to.
func (s *story) report() {
	s.run("admin-costs", "admin-costBreakdown", "admin-putBudget", "admin-listBudgets", "admin-deleteBudget",
		"admin-licenseUsage", "vendor-analyticsUsage", "vendor-analyticsHeatmap", "vendor-vendorDemand", "vendor-vendorMonth",
		"vendor-vendorRevenue", "vendor-exportOverage", "vendor-exportOverage-csv", "vendor-overageRecords", "vendor-getMetrics")
}

// invoice bills November.
func (s *story) invoice() {
	s.run("vendor-setInvoiceSettings", "vendor-setBuyer", "admin-setBillingDetails", "operator-setPlatformInvoiceSettings")
	s.setClock("2025-12-02 09:00")
	s.logIn()
	s.run("vendor-notInvoiced", "vendor-drafts", "vendor-correctDraft", "vendor-issueDraft", "vendor-invoices", "vendor-invoice",
		"vendor-invoiceSums", "vendor-invoiceDocument", "vendor-invoiceDocument-xrechnung", "admin-receivedInvoices",
		"admin-receivedInvoiceDocument", "vendor-journal", "vendor-voidInvoice", "vendor-runInvoices", "vendor-creditInvoice",
		"vendor-setInvoicePayment", "vendor-resumeInvoicing", "admin-costMonths", "operator-runPlatformInvoices",
		"vendor-receivedInvoices", "operator-resumePlatformInvoicing")
}

// amend changes the seats and the price.
func (s *story) amend() {
	s.run("admin-rightSizes", "admin-rightSize", "admin-quoteSeats", "admin-requestSeats", "vendor-seatRequests",
		"vendor-grantSeatRequest", "admin-requestSeats-fewer", "vendor-declineSeatRequest", "vendor-quoteChange",
		"vendor-amendLicense", "vendor-amendLicense-price", "admin-acceptPrice", "admin-refuseItem", "admin-listCommitments",
		"vendor-suspendLicense", "vendor-resumeLicense", "vendor-adjustOverage")
}

// sellMore adds the other kinds of license, and uses them.
func (s *story) sellMore() {
	s.run("vendor-checkLicenses", "vendor-generateLicense", "admin-listChanges", "vendor-amendLicense-correct",
		"vendor-generateLicense-add-on", "vendor-annulLicense", "vendor-generateLicense-tokens", "vendor-generateLicense-named",
		"vendor-provisionLicense", "admin-putNamedUsers", "admin-changeNamedUsers", "admin-getNamedUsers")
	s.actual["lease-1"] = s.run("app-checkout-token").Text("lease_id")
	s.send("app-returnLease")
	delete(s.actual, "lease-1")
	s.run("admin-listLingering", "admin-releaseLingering", "app-checkout-fallback", "app-checkout-job", "app-checkout-borrow")
	s.setClock("2025-12-02 09:03")
	s.run("vendor-revokeLicense", "vendor-licenseRuns", "vendor-generateLicense-new-customer", "vendor-inviteContact")
	s.actual["TOKEN_FROM_THE_EMAIL"] = s.mailedTo("licenses@amg.example")
	s.run("admin-acceptInvitation")
}

// manageKeys restricts who can call.
func (s *story) manageKeys() {
	s.run("admin-listKeys")
	for range 101 { // one more than a key may send in a minute
		s.send("app-checkout")
	}
	s.run("admin-listLimitedKeys", "operator-refusals", "admin-restrictKey-rate", "admin-restrictKey", "app-checkout-wrong-host",
		"admin-restrictKey-changing", "admin-rotateKey", "admin-generateKey-host", "admin-revokeKey")
	s.credentials["app"] = s.run("admin-generateKey-metrics").Text("api_key")
	s.run("app-getMetrics")
	s.actual["@client-ca/ca.crt"], s.actual["@client-ca/ca.crl"] = s.clientCA()
	s.run("admin-addClientCAs", "admin-setClientCRL", "admin-generateKey-certificate", "admin-createServiceAccount",
		"admin-listServiceAccounts", "admin-updateServiceAccount", "admin-rotateServiceAccount", "admin-revokeServiceAccount",
		"admin-createServiceAccount-scim", "vendor-listKeys", "vendorUser-generateVendorKey-crm",
		"vendorUser-generateVendorKey-metrics", "vendor-restrictKey", "vendor-rotateOwnVendorKey", "vendor-revokeKey")
}

// configure changes rules and settings.
func (s *story) configure() {
	s.run("admin-putSeatGroup", "admin-changeSeatGroup", "admin-listSeatGroups", "admin-getSeatGroup", "admin-putSeatRules",
		"admin-listSeatRules", "admin-getSeatRules", "admin-deleteSeatRules", "admin-deleteSeatGroup",
		"admin-changeSettings-domains", "admin-changeSettings-default-vendor", "admin-changeSettings-fingerprints",
		"admin-changeSettings", "admin-changeSettings-alerts", "admin-settings", "admin-fingerprints", "admin-allowFingerprint",
		"admin-blockFingerprint", "admin-showPlan", "admin-changePlan", "admin-setSSO", "admin-changeLoginRules",
		"admin-changePrivacy", "admin-setAuditRetention", "vendor-changeSettings", "vendorUser-changeSettings-invoices")
	s.publish(s.run("vendor-changeSettings-host"), "white_label")
	s.run("vendor-verifyWhiteLabelHost", "vendor-settings", "vendor-createWebhook", "vendor-listWebhooks", "vendor-updateWebhook",
		"vendor-removeWebhook")
}

// managePeople follows users from their invitation to their erasure.
func (s *story) managePeople() {
	s.run("admin-inviteUser", "admin-listUsers", "admin-updateUser", "admin-updateUser-sso", "admin-getUserGroups",
		"admin-exportPerson", "admin-getBelongings", "admin-offboard", "admin-removeUser", "admin-confirmSession",
		"admin-erasePerson", "admin-listErasures", "admin-setPreferences", "admin-changePassword", "admin-resetPassword",
		"visitor-findLogin", "vendorUser-inviteUser", "vendorUser-listUsers", "vendorUser-updateUser", "vendorUser-removeUser")
}

// leave looks at the node, and then closes the customer's account.
func (s *story) leave() {
	s.run("operator-ready", "operator-history", "operator-listIncidents", "operator-listMachines", "operator-clusterLoad",
		"admin-createWebhook-slack", "admin-createWebhook-pagerduty", "admin-blockVendor", "vendor-waiveLicense",
		"admin-unblockVendor", "admin-refuseVendor", "admin-deleteTenant", "admin-showDeletion", "admin-keepTenant")
}
