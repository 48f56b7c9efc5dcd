/**
 * All that the app knows of the API of cloudlicenses.
 *
 * test/contract.test.mjs evaluates the constants, body(), stateAfter() and advice() from this
 * source, so they use only what test/apex.mjs translates.
 */
public inherited sharing class CloudLicenseApi {
  /** The request may have been carried out, so it is repeated unchanged. */
  public static final String PENDING = 'Pending';
  /** The request has made no license, so it may be replaced. */
  public static final String REFUSED = 'Refused';
  public static final String LICENSED = 'Licensed';

  public static final Integer TIMEOUT_MILLIS = 10000;
  private static final String CREDENTIAL = 'callout:Cloudlicenses';
  private static final String GENERATE_PATH = '/api/v1/licenses/generate';
  // A replica may not have heard of a license that was generated a moment ago.
  private static final String READ_PATH = '/api/v1/licenses/{id}?consistency=linearizable';
  private static final Integer LAST_YEAR = 4000; // of a date field

  // The server says these only if no earlier try of the request has made a license. A wrong key,
  // a time-out or a proxy's error says nothing about earlier tries.
  private static final Set<String> REFUSALS = new Set<String>{
    'invalid_field',
    'already_exists',
    'license_not_active',
    'plan_limit_exceeded'
  };

  private static final Map<String, SObjectField> FIELD_OF_MEMBER = new Map<String, SObjectField>{
    'status' => Cloud_License__c.Status__c,
    'product/name' => Cloud_License__c.Product__c,
    'contract/end_date' => Cloud_License__c.End_Date__c,
    'entitlement/total_licenses' => Cloud_License__c.Seats__c,
    'entitlement/commit_qty' => Cloud_License__c.Commit_Seats__c,
    'entitlement/pricing/currency' => Cloud_License__c.Currency_Code__c,
    'pool/in_use' => Cloud_License__c.Seats_In_Use__c,
    'pool/overage_in_use' => Cloud_License__c.Overage_In_Use__c,
    'this_month/overage_checkouts' => Cloud_License__c.Overage_Uses__c,
    'this_month/overage_cost' => Cloud_License__c.Overage_Cost__c
  };

  /** Replaces the network in tests that call out after DML, which Http refuses. */
  @TestVisible
  private static HttpCalloutMock network;

  /** Returns the body that generates a license. The server says what is missing in it. */
  public static Map<String, Object> body(Opportunity deal, String dealCurrency) {
    Integer committed = deal.License_Commit_Seats__c?.intValue();
    Integer overage = deal.License_Overage_Seats__c?.intValue() ?? 0;
    // A forgotten price must not make overage free.
    Decimal defaultPrice = overage == 0 ? 0.0 : null;
    Map<String, Object> request = new Map<String, Object>{
      'crm_opportunity_id' => deal.Id,
      'customer' => new Map<String, Object>{
        'crm_account_id' => deal.AccountId,
        'name' => deal.Account?.Name,
        'tenant_id' => deal.Account?.License_Tenant__c,
        'contact_email' => deal.License_Contact_Email__c
      },
      'product' => new Map<String, Object>{
        'id' => deal.License_Product__c,
        'name' => deal.License_Product_Name__c,
        'version' => deal.License_Version__c
      },
      'entitlement' => new Map<String, Object>{
        'total_licenses' => (committed ?? 0) + overage,
        'commit_qty' => committed,
        'max_overage' => overage,
        'pricing' => new Map<String, Object>{
          'commit_fee_monthly' => deal.License_Monthly_Fee__c,
          'overage_per_use' => deal.License_Overage_Price__c ?? defaultPrice,
          'currency' => deal.License_Currency__c?.toUpperCase() ?? dealCurrency
        }
      },
      'contract' => new Map<String, Object>{
        'start_date' => deal.License_Start__c ?? deal.CloseDate,
        'end_date' => deal.License_End__c,
        'auto_renew' => deal.License_Auto_Renew__c,
        'billing_cycle' => deal.License_Billing_Cycle__c
      }
    };
    // Left out unless set: a stored request is compared with this text to see whether it has changed.
    if (deal.License_Add_On__c) {
      request.put('add_on', true);
    }
    return request;
  }

  /**
   * Generates the license unless it exists, then reads it: two callouts at most. Returns the
   * changes of the record, unsaved. A failure is in their Error__c.
   */
  public static Cloud_License__c exchange(Cloud_License__c row) {
    Cloud_License__c outcome = new Cloud_License__c(
      Id = row.Id,
      State__c = row.State__c,
      Request__c = row.Request__c,
      License_Id__c = row.License_Id__c,
      Error__c = null,
      Tried_At__c = System.now()
    );
    try {
      if (outcome.License_Id__c == null) {
        generate(outcome);
      }
      if (outcome.License_Id__c != null) {
        read(outcome);
      }
    } catch (Exception e) {
      outcome.Error__c = e.getMessage();
    }
    outcome.Error__c = outcome.Error__c?.abbreviate(2000);
    return outcome;
  }

  /** opportunity_conflict names the license that the opportunity got in another way. */
  private static String stateAfter(Integer status, String code) {
    Boolean hasLicense = status == 200 || status == 201 || code == 'opportunity_conflict';
    return hasLicense ? LICENSED : (REFUSALS.contains(code) ? REFUSED : PENDING);
  }

  /** An add-on helps with an overlap, but not with other conflicts, such as with a free trial. */
  private static String advice(String cause) {
    Boolean overlaps = cause == 'license_overlaps';
    return overlaps ? '\nTo sell an add-on, select License Add-on on the opportunity.' : '';
  }

  private static void generate(Cloud_License__c outcome) {
    HttpResponse response = send('POST', GENERATE_PATH, outcome.Request__c);
    Object reply = parse(response);
    String code = (String) member(reply, 'code');
    String state = stateAfter(response.getStatusCode(), code);
    if (state == LICENSED) {
      outcome.License_Id__c = (String) member(reply, 'license_id');
      state = outcome.License_Id__c == null ? PENDING : LICENSED;
    }
    outcome.State__c = state;
    outcome.Error__c = state == LICENSED ? null : problem(response, reply) + advice((String) member(reply, 'cause'));
  }

  private static void read(Cloud_License__c outcome) {
    HttpResponse response = send('GET', READ_PATH.replace('{id}', outcome.License_Id__c), null);
    Object reply = parse(response);
    if (response.getStatusCode() != 200 || member(reply, 'license_id') == null) {
      outcome.Error__c = problem(response, reply);
      return;
    }
    for (String path : FIELD_OF_MEMBER.keySet()) {
      SObjectField field = FIELD_OF_MEMBER.get(path);
      Object value = member(reply, path);
      outcome.put(field, value == null ? null : convert(String.valueOf(value), field));
    }
    outcome.Read_At__c = System.now();
  }

  private static HttpResponse send(String method, String path, String payload) {
    HttpRequest request = new HttpRequest();
    request.setMethod(method);
    request.setEndpoint(CREDENTIAL + path);
    request.setTimeout(TIMEOUT_MILLIS);
    if (payload != null) {
      request.setHeader('Content-Type', 'application/json; charset=utf-8');
      request.setBody(payload);
    }
    return network == null ? new Http().send(request) : network.respond(request);
  }

  /** Returns null for what is no JSON, such as a proxy's page. */
  private static Object parse(HttpResponse response) {
    try {
      return JSON.deserializeUntyped(response.getBody());
    } catch (JSONException e) {
      return null;
    }
  }

  private static Object member(Object reply, String path) {
    Object value = reply;
    for (String name : path.split('/')) {
      value = value instanceof Map<String, Object> ? ((Map<String, Object>) value).get(name) : null;
    }
    return value;
  }

  /** Returns a text as a value of the field's type. */
  @TestVisible
  private static Object convert(String text, SObjectField field) {
    Schema.DisplayType kind = field.getDescribe().getType();
    if (kind == Schema.DisplayType.DOUBLE) {
      return Decimal.valueOf(text);
    }
    if (kind == Schema.DisplayType.DATE) {
      return Integer.valueOf(text.left(4)) > LAST_YEAR ? null : Date.valueOf(text);
    }
    return text.abbreviate(255);
  }

  private static String problem(HttpResponse response, Object reply) {
    Object detail = member(reply, 'detail') ?? (Object) 'not a reply of cloudlicenses';
    List<String> lines = new List<String>{ 'HTTP ' + response.getStatusCode() + ': ' + detail };
    Object errors = member(reply, 'errors');
    if (errors instanceof List<Object>) {
      for (Object item : (List<Object>) errors) {
        lines.add(String.valueOf(member(item, 'pointer')) + ' ' + member(item, 'detail'));
      }
    }
    return String.join(lines, '\n');
  }
}
