package com.cloudlicenses;

import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * Orders the addresses of a name, since HttpClient and Socket try only the first. Safe for
 * concurrent use.
 */
final class Addresses {
  private static final int MAX_FAILED = 256;

  private final List<InetSocketAddress> failed = new ArrayList<>(); // the latest last
  private final Map<InetSocketAddress, List<InetSocketAddress>> known = new HashMap<>(); // by name

  /**
   * Looks a name up, which the JVM may answer from its cache. A name with one address or none comes
   * back unresolved, because there is nothing to choose.
   */
  List<InetSocketAddress> of(InetSocketAddress name) {
    List<InetSocketAddress> found = lookUp(name);
    synchronized (this) {
      if (found.isEmpty()) { // an open connection may still work
        found = known.getOrDefault(name, found);
      } else if (found.size() < 2) {
        known.remove(name);
      } else {
        known.put(name, found);
      }
      return found.size() < 2
          ? List.of(name)
          : found.stream().sorted(Comparator.comparingInt(failed::indexOf)).toList();
    }
  }

  /** Puts an address behind all others. */
  synchronized void failed(InetSocketAddress address) {
    failed.remove(address);
    failed.add(address);
    if (failed.size() > MAX_FAILED) {
      failed.remove(0);
    }
  }

  private static List<InetSocketAddress> lookUp(InetSocketAddress name) {
    int port = name.getPort();
    if (Router.isLoopbackName(name.getHostString())) {
      return List.of(new InetSocketAddress("127.0.0.1", port), new InetSocketAddress("::1", port));
    }
    try {
      return Stream.of(InetAddress.getAllByName(name.getHostString()))
          .distinct()
          .map(address -> new InetSocketAddress(address, port))
          .toList();
    } catch (UnknownHostException e) {
      return List.of(); // connecting reports it
    }
  }
}
