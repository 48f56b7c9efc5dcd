package com.cloudlicenses;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class JsonTest {
  private static Json parse(String text) throws Json.Malformed {
    return Json.parse(text.getBytes(UTF_8));
  }

  @Test
  void readsWhatItWrites() throws Exception {
    Map<String, ?> value =
        Map.of(
            "a\n",
            Arrays.asList(1L, -0.5, 1e300, true, null, "\"\\\u0001\u001f李𝄞"),
            "b",
            Map.of());
    assertEquals(value, parse(Json.write(value)).members());
    assertEquals("/\t𝄞", parse(" { \"a\" : \"\\/\\t\\ud834\\uDD1E\" } ").text("a"));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        "[]",
        "{",
        "{} x",
        "{1:1}",
        "{'a':1,}",
        "{'a':01}",
        "{'a':1.}",
        "{'a':-}",
        "{'a':1e}",
        "{'a':tru}",
        "{'a':[1,]}",
        "{'a':'\n'}",
        "{'a':'\\x'}",
        "{'a':'\\u12'}",
        "{'a':1,'a':2}"
      })
  void rejectsWhatIsNotAnObject(String text) {
    assertThrows(Json.Malformed.class, () -> parse(text.replace('\'', '"')));
  }

  @Test
  void rejectsDepthAndBadBytes() {
    assertThrows(Json.Malformed.class, () -> parse("{\"a\":" + "[".repeat(100_000)));
    assertThrows(
        Json.Malformed.class, () -> Json.parse(new byte[] {'{', '"', -1, '"', ':', '1', '}'}));
  }

  @Test
  void rejectsMetadataThatJsonCannotExpress() {
    List<Object> cycle = new ArrayList<>();
    cycle.add(cycle);
    for (Object value : List.of(cycle, Double.NaN, new Object(), Map.of(1, 2))) {
      assertThrows(
          IllegalArgumentException.class,
          () -> CheckoutRequest.forUser("a").withMetadata(Map.of("a", value)));
    }
  }

  @Test
  void aRefusalInABatchPointsIntoItsOwnRequest() throws Exception {
    Json result =
        parse(
            """
            {"code": "invalid_field", "title": "Invalid",
             "errors": [{"pointer": "/operations/12/user", "detail": "is empty"}]}
            """);
    assertEquals(
        "license server: Invalid; /user: is empty (invalid_field, HTTP 422, request r1)",
        Problem.of(422, result, "r1", Duration.ZERO).message());
  }

  @Test
  void retryAfterIsSecondsOrADate() {
    assertEquals(Duration.ofSeconds(3), Problem.retryAfter("3"));
    assertTrue(Problem.retryAfter("Fri, 01 Jan 2100 00:00:00 GMT").toDays() > 365);
    assertEquals(Duration.ZERO, Problem.retryAfter("-3"));
  }
}
