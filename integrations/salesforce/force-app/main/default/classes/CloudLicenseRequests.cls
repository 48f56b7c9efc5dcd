/**
 * Writes down one request for each opportunity that is won. The server tells requests apart by
 * opportunity and product, so a request whose product could change between two tries could make
 * two licenses. It is therefore stored before it is sent, and replaced only after a refusal.
 *
 * Without sharing: whoever may close an opportunity gets its license.
 */
public without sharing class CloudLicenseRequests {
  /** A clone must not show the license of its original. */
  public static void forgetLicenses(List<Opportunity> deals) {
    for (Opportunity deal : deals) {
      for (SObjectField field : CloudLicenseSync.COPIED_FROM.keySet()) {
        deal.put(field, null);
      }
    }
  }

  public static void afterSave(List<Opportunity> deals) {
    Set<Id> won = new Set<Id>();
    for (Opportunity deal : deals) {
      if (deal.IsWon && deal.License_Product__c != null && deal.License_Id__c == null) {
        won.add(deal.Id);
      }
    }
    if (!won.isEmpty()) {
      request(won, false);
    }
  }

  /** A refused request is sent again if it has changed, or if unchangedToo is set. */
  public static void request(Set<Id> dealIds, Boolean unchangedToo) {
    Map<Id, Cloud_License__c> known = new Map<Id, Cloud_License__c>();
    for (Cloud_License__c row : [
      SELECT Opportunity__c, State__c, Request__c
      FROM Cloud_License__c
      WHERE Opportunity__c IN :dealIds
      FOR UPDATE
    ]) {
      known.put(row.Opportunity__c, row);
    }
    Map<Id, String> bodies = bodiesOf(dealIds);
    List<Cloud_License__c> rows = new List<Cloud_License__c>();
    for (Id dealId : bodies.keySet()) {
      String body = bodies.get(dealId);
      Cloud_License__c row = known.get(dealId);
      if (row == null) {
        row = new Cloud_License__c(Opportunity__c = dealId, Opportunity_Key__c = dealId);
      } else if (row.State__c != CloudLicenseApi.REFUSED || (!unchangedToo && body.equals(row.Request__c))) {
        continue;
      }
      row.State__c = CloudLicenseApi.PENDING;
      row.Request__c = body;
      row.Error__c = null;
      rows.add(row);
    }
    upsert rows;
    CloudLicenseJob.start(rows);
  }

  private static Map<Id, String> bodiesOf(Set<Id> dealIds) {
    // CurrencyIsoCode exists only with multiple currencies, so no static query may name it.
    Map<Id, SObject> currencies = new Map<Id, SObject>();
    if (UserInfo.isMultiCurrencyOrganization()) {
      currencies.putAll(Database.query('SELECT CurrencyIsoCode FROM Opportunity WHERE Id IN :dealIds'));
    }
    Map<Id, String> bodies = new Map<Id, String>();
    for (Opportunity deal : [
      SELECT
        Id,
        AccountId,
        Account.Name,
        Account.License_Tenant__c,
        CloseDate,
        License_Product__c,
        License_Product_Name__c,
        License_Version__c,
        License_Add_On__c,
        License_Commit_Seats__c,
        License_Overage_Seats__c,
        License_Monthly_Fee__c,
        License_Overage_Price__c,
        License_Currency__c,
        License_Start__c,
        License_End__c,
        License_Auto_Renew__c,
        License_Billing_Cycle__c,
        License_Contact_Email__c
      FROM Opportunity
      WHERE Id IN :dealIds AND IsWon = TRUE AND License_Product__c != NULL
    ]) {
      String code = (String) currencies.get(deal.Id)?.get('CurrencyIsoCode');
      bodies.put(deal.Id, JSON.serialize(CloudLicenseApi.body(deal, code ?? UserInfo.getDefaultCurrency())));
    }
    return bodies;
  }
}
