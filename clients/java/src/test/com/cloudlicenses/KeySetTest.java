package com.cloudlicenses;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.time.Clock;
import java.time.Instant;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class KeySetTest {
  private static final class SetClock extends Clock {
    volatile Instant now = Instant.parse("2030-01-01T00:00:00Z");

    @Override
    public Instant instant() {
      return now;
    }

    @Override
    public ZoneId getZone() {
      return ZoneOffset.UTC;
    }

    @Override
    public Clock withZone(ZoneId zone) {
      throw new UnsupportedOperationException();
    }
  }

  private static Map<String, ?> published(String id) {
    return Map.of(
        "status",
        200,
        "keys",
        List.of(
            Map.of("kty", "RSA"),
            Map.of(
                "kty",
                "OKP",
                "crv",
                "Ed25519",
                "kid",
                id,
                "x",
                "11qYAYKxCrfVS_7TyWQHOg7hcvPapiMlrwIaaPcHURo")));
  }

  @Test
  void keysOutliveAFailedRefreshButNotTheirWithdrawal() throws Exception {
    try (FakeServer server = new FakeServer();
        LicenseClient client = server.client().build()) {
      SetClock clock = new SetClock();
      KeySet keys = new KeySet(Map.of(), client.leases, clock);
      server.answers.put("jwks.json", call -> published("old"));
      Object old = keys.find("old");
      assertThrows(TokenException.class, () -> keys.find("new"));
      assertEquals(1, server.requests.get());

      clock.now = clock.now.plusSeconds(3601);
      server.answers.put("jwks.json", call -> FakeServer.refusal(500, "internal"));
      assertSame(old, keys.find("old"));
      assertSame(old, keys.find("old"));
      assertEquals(2, server.requests.get());

      clock.now = clock.now.plusSeconds(31);
      server.answers.put("jwks.json", call -> published("new"));
      assertEquals(old, keys.find("new"));
      assertThrows(TokenException.class, () -> keys.find("old"));
    }
  }

  @Test
  void aVerifierNeedsSomethingToTrust() {
    assertThrows(
        ConfigException.class, TokenVerifier.builder().issuer("https://acme.example")::build);
    assertThrows(ConfigException.class, () -> TokenVerifier.builder().key("k1", "AAAA"));
  }
}
