package com.cloudlicenses;

import java.util.ArrayList;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Reads RFC 8259 into maps, lists, strings, longs, doubles, booleans and null. */
final class JsonReader {
  private final String text;
  private int at;

  private JsonReader(String text) {
    this.text = text;
  }

  static Object read(String text) throws Json.Malformed {
    JsonReader reader = new JsonReader(text);
    Object value = reader.value(0);
    if (reader.at < text.length()) {
      throw reader.unexpected();
    }
    return value;
  }

  /** Reads a value and the white space around it. */
  private Object value(int depth) throws Json.Malformed {
    if (depth > Json.MAX_DEPTH) {
      throw new Json.Malformed("nested too deeply");
    }
    skipSpace();
    Object value;
    if (take("\"")) {
      value = string();
    } else if (take("{")) {
      value = object(depth);
    } else if (take("[")) {
      value = array(depth);
    } else if (take("true")) {
      value = true;
    } else if (take("false")) {
      value = false;
    } else {
      value = take("null") ? null : number();
    }
    skipSpace();
    return value;
  }

  private Map<String, Object> object(int depth) throws Json.Malformed {
    Map<String, Object> members = new LinkedHashMap<>();
    skipSpace();
    if (take("}")) {
      return members;
    }
    do {
      if (!(value(depth + 1) instanceof String name) || members.containsKey(name)) {
        throw unexpected();
      }
      expect(":");
      members.put(name, value(depth + 1));
    } while (take(","));
    expect("}");
    return members;
  }

  private List<Object> array(int depth) throws Json.Malformed {
    List<Object> items = new ArrayList<>();
    skipSpace();
    if (take("]")) {
      return items;
    }
    do {
      items.add(value(depth + 1));
    } while (take(","));
    expect("]");
    return items;
  }

  private String string() throws Json.Malformed {
    StringBuilder out = new StringBuilder();
    for (char c = next(); c != '"'; c = next()) {
      if (c < ' ') {
        throw unexpected();
      }
      out.append(c == '\\' ? escape() : c);
    }
    return out.toString();
  }

  private char escape() throws Json.Malformed {
    if (take("u")) {
      int code = 0;
      for (int i = 0; i < 4; i++) {
        char digit = next();
        if (!HexFormat.isHexDigit(digit)) {
          throw unexpected();
        }
        code = code << 4 | HexFormat.fromHexDigit(digit);
      }
      return (char) code;
    }
    int index = "\"\\/bfnrt".indexOf(next());
    if (index < 0) {
      throw unexpected();
    }
    return "\"\\/\b\f\n\r\t".charAt(index);
  }

  private Number number() throws Json.Malformed {
    int start = at;
    take("-");
    if (!take("0")) {
      digits();
    }
    int wholeEnd = at;
    if (take(".")) {
      digits();
    }
    if (take("e") || take("E")) {
      if (!take("+")) {
        take("-");
      }
      digits();
    }
    String number = text.substring(start, at);
    if (at == wholeEnd && number.length() <= 18) {
      return Long.valueOf(number);
    }
    return Double.valueOf(number);
  }

  private void digits() throws Json.Malformed {
    int start = at;
    skip("0123456789");
    if (at == start) {
      throw unexpected();
    }
  }

  private void skipSpace() {
    skip(" \t\r\n");
  }

  private void skip(String characters) {
    while (at < text.length() && characters.indexOf(text.charAt(at)) >= 0) {
      at++;
    }
  }

  private char next() throws Json.Malformed {
    if (at == text.length()) {
      throw unexpected();
    }
    return text.charAt(at++);
  }

  private boolean take(String word) {
    boolean found = text.startsWith(word, at);
    at += found ? word.length() : 0;
    return found;
  }

  private void expect(String word) throws Json.Malformed {
    if (!take(word)) {
      throw unexpected();
    }
  }

  private Json.Malformed unexpected() {
    return new Json.Malformed("syntax error at character " + at);
  }
}
