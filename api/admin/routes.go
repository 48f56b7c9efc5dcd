package admin

// Route is one route of the admin address.
type Route struct {
	Pattern string // for http.ServeMux
	Open    bool   // no token needed
	Handle  func(*Call) error
}

// clusterRoutes returns the routes about nodes and groups.
func clusterRoutes() []Route {
	return []Route{
		{"GET /healthz", true, (*Call).health},
		{"GET /readyz", true, (*Call).ready},
		{"GET /problems/{id}", true, (*Call).problem},
		{"GET /v1/cluster", false, (*Call).cluster},
		{patternJoin, false, (*Call).join},
		{patternUpgrade, false, (*Call).upgrade},
		{"POST /v1/cluster/drain", false, (*Call).drain},
		{"POST /v1/cluster/rebalance", false, (*Call).rebalance},
		{"POST /v1/cluster/rebuild", false, (*Call).rebuild},
		{patternRemove, false, (*Call).removeNode},
		{"GET /v1/cluster/placement", false, (*Call).placement},
		{"POST /v1/groups", false, (*Call).addGroup},
		{"POST /v1/cluster/rename-region", false, (*Call).renameRegion},
		{patternBackup, false, (*Call).backup},
		{"POST /v1/cluster/signing-keys", false, (*Call).rotateSigningKey},
		{"POST /v1/cluster/root-keys", false, (*Call).rotateRootKey},
		{"GET /v1/cluster/keks", false, (*Call).showKEKs},
		{"POST /v1/cluster/keks", false, (*Call).useKEK},
		{"GET /v1/groups/{group}/hash", false, (*Call).stateHash},
		{"GET /v1/groups/{group}/tenants", false, (*Call).groupTenants},
		{"GET /v1/outbox", false, (*Call).outbox},
		{"GET /v1/groups/{group}/dead-mails", false, (*Call).deadMails},
		{"PUT /v1/dev/dns", false, (*Call).setDNS},
	}
}

// accountRoutes returns the routes about vendors and tenants.
func accountRoutes() []Route {
	return []Route{
		{"POST /v1/vendors", false, (*Call).createVendor},
		{"GET /v1/vendors", false, (*Call).listVendors},
		{"GET /v1/vendors/{vendor}", false, (*Call).showVendor},
		{"PATCH /v1/vendors/{vendor}", false, (*Call).setVendor},
		{"PUT /v1/vendors/{vendor}/revenue-share", false, (*Call).setShare},
		{"GET /v1/billing/revenue-share", false, (*Call).revenueShare},
		{"GET /v1/billing/plans", false, (*Call).planFees},
		{"GET /v1/billing/unpriced", false, (*Call).listUnpriced},
		{"GET /v1/tenants/{tenant}/enterprise-fee", false, (*Call).enterpriseFee},
		{"PUT /v1/tenants/{tenant}/enterprise-fee", false, (*Call).setEnterpriseFee},
		{"POST /v1/tenants", false, (*Call).createTenant},
		{"GET /v1/tenants", false, (*Call).listTenants},
		{"GET /v1/tenants/{tenant}", false, (*Call).showTenant},
		{"PATCH /v1/tenants/{tenant}", false, (*Call).setTenant},
		{"POST /v1/tenants/{tenant}/deletion", false, (*Call).deleteTenant},
		{"DELETE /v1/tenants/{tenant}/deletion", false, (*Call).keepTenant},
		{"POST /v1/tenants/{tenant}/move", false, (*Call).moveTenant},
		{"DELETE /v1/tenants/{tenant}/move", false, (*Call).cancelMove},
		{"GET /v1/plans", false, (*Call).listPlans},
		{"GET /v1/tenants/{tenant}/licenses", false, (*Call).tenantLicenses},
		{"GET /v1/tenants/{tenant}/contracts", false, (*Call).tenantContracts},
		{"GET /v1/tenants/{tenant}/keys", false, (*Call).tenantKeys},
		{"GET /v1/tenants/{tenant}/leases", false, (*Call).tenantLeases},
		{"GET /v1/tenants/{tenant}/usage", false, (*Call).tenantUsage},
		{"GET /v1/tenants/{tenant}/overage", false, (*Call).tenantOverage},
		{"GET /v1/tenants/{tenant}/erasures", false, (*Call).tenantErasures},
		{"GET /v1/tenants/{tenant}/audit", false, (*Call).tenantAudit},
		{"GET /v1/tenants/{tenant}/audit/verify", false, (*Call).verifyAudit},
		{"GET /v1/tenants/{tenant}/limits", false, (*Call).tenantLimits},
		{"PUT /v1/tenants/{tenant}/limits", false, (*Call).limitTenant},
		{"POST /v1/tenants/{tenant}/data-keys", false, (*Call).rotateDataKey},
		{"POST /v1/vendors/{vendor}/data-keys", false, (*Call).rotateDataKey},
		{"PUT /v1/tenants/{tenant}/owner", false, (*Call).inviteOwner},
		{"PUT /v1/vendors/{vendor}/owner", false, (*Call).inviteOwner},
		{"DELETE /v1/tenants/{tenant}/totp", false, (*Call).resetFactor},
		{"DELETE /v1/vendors/{vendor}/totp", false, (*Call).resetFactor},
	}
}

// operatorRoutes returns the routes by which operators log in and watch.
func operatorRoutes() []Route {
	return []Route{
		{"GET /v1/refusals", false, (*Call).listRefusals},
		{"GET /v1/traffic", false, (*Call).listTraffic},
		{"GET /v1/node", false, (*Call).showNode},
		{"GET /v1/history", false, (*Call).history},
		{"GET /v1/incidents", false, (*Call).listIncidents},
		{"GET /v1/load", false, (*Call).clusterLoad},
		{"GET /v1/machines", false, (*Call).listMachines},
		{"GET /v1/requests/{id}", false, (*Call).findRequest},
		{"GET /v1/log", false, (*Call).showLog},
		{"GET /v1/audit", false, (*Call).operatorsAudit},
		{"GET /v1/audit/verify", false, (*Call).verifyOperatorsAudit},
		{"GET /v1/login", true, (*Call).loginWays},
		{PatternOpenID, true, (*Call).beginOpenID},
		{PatternOpenIDFinish, true, (*Call).finishOpenID},
		{PatternLogIn, false, (*Call).logIn},
		{PatternLogOut, false, (*Call).logOut},
		{"GET /v1/tokens", false, (*Call).listTokens},
		{"POST /v1/tokens", false, (*Call).createToken},
		{patternRevoke, false, (*Call).revokeToken},
		{"DELETE /v1/tokens/{token}/sessions/{id}", false, (*Call).endSession},
	}
}
