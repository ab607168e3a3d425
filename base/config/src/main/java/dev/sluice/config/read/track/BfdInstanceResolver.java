package dev.sluice.config.read.track;

import static dev.sluice.config.read.track.BfdInstanceBuilder.MULTIHOP;
import static dev.sluice.config.read.track.BfdInstanceBuilder.NEIGHBOR_IP;
import static dev.sluice.config.read.track.BfdInstanceBuilder.SOURCE_IP;

import dev.sluice.config.model.track.BfdInstance;
import dev.sluice.config.read.ConfigurationBuilder;
import dev.sluice.config.text.DiagnosticCollector;
import dev.sluice.linux.Addresses;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Validates the parsed {@code bfd_instance} blocks and builds their models. A session is reported
 * and dropped if it has no neighbor, mixes address families, has invalid authentication or
 * duplicates another session.
 */
public final class BfdInstanceResolver {
  private BfdInstanceResolver() {}

  public static List<BfdInstance> instances(
      ConfigurationBuilder config, DiagnosticCollector diagnostics) {
    List<BfdInstance> result = new ArrayList<>();
    Map<String, String> sessions = new HashMap<>();
    for (BfdInstanceBuilder b : config.trackers.bfds.values()) {
      InetAddress neighbour = b.find(NEIGHBOR_IP);
      InetAddress source = b.find(SOURCE_IP);
      if (neighbour == null) {
        diagnostics.error(
            b.at,
            "no-neighbour",
            "bfd_instance " + b.name + " has no neighbor_ip",
            "it is left out",
            "neighbor_ip ADDRESS");
        continue;
      }
      if (source != null && source instanceof Inet4Address != neighbour instanceof Inet4Address) {
        diagnostics.error(
            b.endAt(SOURCE_IP),
            "address-family",
            "source_ip has a different address family from neighbor_ip",
            "bfd_instance " + b.name + " is left out",
            "");
        continue;
      }
      if (!BfdAuthenticationKeywords.validate(b, diagnostics)) {
        continue;
      }
      // A single-hop and a multihop session may connect the same two hosts, because they use
      // different ports (RFC 5883 section 4).
      String other =
          sessions.putIfAbsent(
              Addresses.text(neighbour) + " " + source + " " + b.get(MULTIHOP), b.name);
      if (other != null) {
        diagnostics.error(
            b.at,
            "duplicate",
            "bfd_instance " + b.name + " has the same endpoints as " + other,
            "it is left out",
            "");
        continue;
      }
      BfdInstance instance = b.build();
      warnIfUnauthenticated(instance, b, diagnostics);
      result.add(instance);
    }
    return result;
  }

  /**
   * Warns about a multihop session without authentication. A TTL of 255 proves that a packet comes
   * from the local link, but a multihop session lacks that protection.
   */
  private static void warnIfUnauthenticated(
      BfdInstance instance, BfdInstanceBuilder b, DiagnosticCollector diagnostics) {
    if (instance.transport().multihop() && instance.authentication() == null) {
      diagnostics.lint(
          b.at,
          "unauthenticated",
          "bfd_instance " + b.name + " is multihop and has no auth_type",
          "anybody who sends packets with the neighbour's address, from however far away, can end"
              + " the session, and VRRP instances and checks follow it",
          "'@sluice auth_type sha1' and '@sluice auth_pass PASSWORD', if the neighbour can do that"
              + " (BIRD can); else let a firewall pass UDP port 4784 only from there");
    }
  }
}
