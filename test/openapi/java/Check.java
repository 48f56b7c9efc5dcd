import java.util.List;
import java.util.Map;
import java.util.Objects;
import licenses.ApiClient;
import licenses.ApiException;
import licenses.api.KeysApi;
import licenses.api.LeasesApi;
import licenses.api.LicensesApi;
import licenses.api.OperatorsApi;
import licenses.api.UsersApi;
import licenses.api.VendorsApi;
import licenses.model.*;

/** The life of a lease, and what differs between hosts, with the client of openapi-generator. */
public final class Check {
  private static final ReadConsistency LATEST = ReadConsistency.LINEARIZABLE;

  public static void main(String[] arguments) throws Exception {
    Login login = new Login().email(demo("ADMIN_EMAIL")).password(demo("ADMIN_PASSWORD"));
    ApiClient owner = connect("TENANT_URL", new UsersApi(connect("TENANT_URL", null)).login(login).getToken());
    ApiClient application = connect("TENANT_URL", generateKey(owner));
    lease(application);
    batch(application);
    settings(owner);
    vendor(connect("VENDOR_URL", demo("VENDOR_API_KEY")));
    long freeBytes = new OperatorsApi(connect("OPERATORS_URL", demo("OPERATORS_TOKEN"))).node().getDisk().getFreeBytes();
    equal(true, freeBytes > 0);
  }

  /** Returns the secret of a key that was asked for without scopes. */
  private static String generateKey(ApiClient owner) throws ApiException {
    KeysApi keys = new KeysApi(owner);
    GeneratedKey key = keys.generateKey(new KeyRequest().appName("java"), null);
    equal(List.of("license:checkout", "license:return"), key.getScopes());
    equal(List.of("java"), keys.listKeys(null, null, null, LATEST, null, null, null, null).getItems().stream()
        .filter(listed -> listed.getKeyId().equals(key.getKeyId())).map(Key::getAppName).toList());
    equal(null, keys.listLimitedKeys(LATEST, null).getNextCursor());
    return key.getApiKey();
  }

  private static void lease(ApiClient client) throws Exception {
    LeasesApi leases = new LeasesApi(client);
    LicensesApi licenses = new LicensesApi(client);
    Checkout wanted = new Checkout().productId(demo("PRODUCT_ID")).user("java");

    Grant grant = leases.checkout(wanted, null, null, null, null, null);
    String id = grant.getLeaseId();
    equal(List.of(demo("LICENSE_ID"), LeaseType.COMMIT, 1), List.of(grant.getLicenseId(), grant.getType(), grant.getCount()));

    Beat beat = leases.heartbeat(new Heartbeat().leaseId(id), null, null, null, null);
    equal(false, beat.getExpiresAt().isBefore(grant.getExpiresAt()));

    AnyLicense license = licenses.getLicense(grant.getLicenseId(), null, LATEST, null);
    equal(List.of(LicenseStatus.PROVISIONED, 20, 1), List.of(license.getStatus(), license.getTotalLicenses(), license.getInUse()));
    equal(true, licenses.listLicenses(null, null, null, null, null, null, null, null, null, LATEST, null).getItems().contains(license));
    equal(List.of(id), leases.listLeases(null, null, null, null, null, null, null, LATEST, null).getItems().stream().map(Lease::getLeaseId).toList());

    equal(id, leases.returnLease(new LeaseReturn().leaseId(id), null, null, null, null).getLeaseId());

    try {
      throw new AssertionError(leases.checkout(wanted.count(6).allowOverage(false), null, null, null, null, null));
    } catch (ApiException refusal) {
      Problem problem = client.getObjectMapper().readValue(refusal.getResponseBody(), Problem.class);
      equal(List.of(409, "overage_declined", false), List.of(refusal.getCode(), problem.getCode(), problem.getRetryable()));
    }
  }

  /** An operation is sent without the members of the other kinds. */
  private static void batch(ApiClient client) throws ApiException {
    Outcome granted = sendAlone(client, new Operation().op(OperationKind.CHECKOUT).productId(demo("PRODUCT_ID")).user("java"));
    equal(201, granted.getStatus());
    equal(200, sendAlone(client, new Operation().op(OperationKind.RETURN).leaseId(granted.getLeaseId())).getStatus());
  }

  private static Outcome sendAlone(ApiClient client, Operation operation) throws ApiException {
    return new LeasesApi(client).batch(new Batch().addOperationsItem(operation), null, null, null, null, null).getResults().get(0);
  }

  /** What is not set stays as it is, and null clears. */
  private static void settings(ApiClient owner) throws ApiException {
    VendorsApi api = new VendorsApi(owner);
    Map<String, String> defaults = Map.of(demo("PRODUCT_ID"), demo("VENDOR_ID"));
    api.changeSettings(new SettingsChange(new TenantSettingsChange()
        .vendors(new TenantSettingsChangeVendors().defaults(defaults))
        .alerts(new TenantSettingsChangeAlerts()
            .businessHours(new NewBusinessHours().from("08:00").to("18:00"))
            .quietHours(new NewQuietHours().from("22:00").to("06:00")))));
    api.changeSettings(new SettingsChange(new TenantSettingsChange()
        .vendors(new TenantSettingsChangeVendors().addAcceptDomainsItem("example.com"))
        .alerts(new TenantSettingsChangeAlerts().quietHours(null))));
    Settings settings = api.settings(LATEST, null);
    equal(defaults, settings.getVendors().getDefaults());
    equal("08:00", settings.getAlerts().getBusinessHours().getFrom());
    equal(null, settings.getAlerts().getQuietHours());
  }

  private static void vendor(ApiClient client) throws ApiException {
    equal(demo("VENDOR_ID"), new VendorsApi(client).settings(LATEST, null).getVendorId());
    equal(demo("VENDOR_ID"), new UsersApi(client).me(LATEST, null).getVendorId());
    AnyLicense license = new LicensesApi(client).getLicense(demo("LICENSE_ID"), null, LATEST, null);
    equal(5, license.getEntitlement().getCommitQty());
    equal(true, new VendorsApi(client).generateVendorKey(new KeyRequest().appName("java"), null).getApiKey().startsWith("clvk_"));
  }

  private static ApiClient connect(String urlName, String token) {
    ApiClient client = new ApiClient();
    client.updateBaseUri(demo(urlName));
    if (token != null) {
      client.setRequestInterceptor(request -> request.header("Authorization", "Bearer " + token));
    }
    return client;
  }

  private static String demo(String name) {
    return Objects.requireNonNull(System.getenv("DEMO_" + name), name);
  }

  private static void equal(Object wanted, Object got) {
    if (!Objects.equals(wanted, got)) {
      throw new AssertionError("wanted " + wanted + ", got " + got);
    }
  }
}
