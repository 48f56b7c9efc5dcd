/** The app sends the requests of CloudLicenseContract.json, and stores its replies as it says. */
@IsTest
private class CloudLicenseContractTest {
  @IsTest
  static void overage() {
    play('overage');
  }

  @IsTest
  static void yen() {
    play('yen');
  }

  @IsTest
  static void dinar() {
    play('dinar');
  }

  @IsTest
  static void waiting() {
    play('waiting');
  }

  @IsTest
  static void adopted() {
    play('adopted');
  }

  @IsTest
  static void incomplete() {
    play('incomplete');
  }

  @IsTest
  static void tooPrecise() {
    play('tooPrecise');
  }

  @IsTest
  static void overlapping() {
    play('overlapping');
  }

  @IsTest
  static void addOn() {
    play('addOn');
  }

  @IsTest
  static void wrongKey() {
    play('wrongKey');
  }

  private static void play(String name) {
    CloudLicenseTestServer server = CloudLicenseTestServer.answerAs(name);
    Map<String, Object> example = CloudLicenseTestServer.part(CloudLicenseTestServer.examples(), name);
    Opportunity deal = CloudLicenseTestServer.deal(name);
    insert deal;
    Cloud_License__c row = CloudLicenseTestServer.sync(deal);

    List<String> calls = example.containsKey('read')
      ? new List<String>{ 'generate', 'read' }
      : new List<String>{ 'generate' };
    Assert.areEqual(calls.size(), server.requests.size());
    for (Integer i = 0; i < calls.size(); i++) {
      Map<String, Object> call = CloudLicenseTestServer.part(example, calls[i]);
      Assert.areEqual('callout:Cloudlicenses' + call.get('path'), server.requests[i].getEndpoint());
    }
    String sent = server.requests[0].getBody().replace(deal.Id, '{opportunity}').replace(deal.AccountId, '{account}');
    assertSame(CloudLicenseTestServer.part(example, 'generate').get('body'), JSON.deserializeUntyped(sent), 'body');

    Map<String, Object> stored = CloudLicenseTestServer.part(example, 'stored');
    for (String field : stored.keySet()) {
      Object value = row.get(field);
      if (value instanceof Date) {
        value = String.valueOf((Date) value);
      }
      assertSame(stored.get(field), value, field);
    }
  }

  private static void assertSame(Object expected, Object actual, String path) {
    if (expected instanceof Map<String, Object>) {
      Map<String, Object> members = (Map<String, Object>) expected;
      Map<String, Object> found = (Map<String, Object>) actual;
      Assert.isTrue(members.keySet().equals(found.keySet()), path + ' has ' + found.keySet());
      for (String name : members.keySet()) {
        assertSame(members.get(name), found.get(name), path + '/' + name);
      }
    } else if (expected instanceof Decimal && actual != null) {
      Decimal difference = Decimal.valueOf(String.valueOf(expected)) - Decimal.valueOf(String.valueOf(actual));
      Assert.isTrue(difference == 0, path + ' is ' + actual);
    } else {
      Assert.areEqual(expected, actual, path);
    }
  }
}
