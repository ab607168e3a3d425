package dev.sluice.config.read.track;

import static dev.sluice.config.read.track.BfdBuilder.MULTIHOP;
import static dev.sluice.config.read.track.BfdBuilder.NEIGHBOR_IP;
import static dev.sluice.config.read.track.BfdBuilder.SOURCE_IP;

import dev.sluice.config.model.track.BfdInstance;
import dev.sluice.config.read.ConfigurationBuilder;
import dev.sluice.config.text.Diagnostics;
import dev.sluice.linux.Addresses;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** BFD sessions after reading. */
public final class BfdCompletion {
  private BfdCompletion() {}

  public static List<BfdInstance> instances(ConfigurationBuilder config, Diagnostics diagnostics) {
    List<BfdInstance> result = new ArrayList<>();
    Map<String, String> sessions = new HashMap<>();
    for (BfdBuilder b : config.trackers.bfds.values()) {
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
      if (!BfdAuthenticationKeywords.valid(b, diagnostics)) {
        continue;
      }
      // Both kinds may run between the same two (RFC 5883 4): each has its own port.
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
      trust(instance, b, diagnostics);
      result.add(instance);
    }
    return result;
  }

  /** Nobody beyond a link can send with TTL 255; of a multihop session anybody can. */
  private static void trust(BfdInstance instance, BfdBuilder b, Diagnostics diagnostics) {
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
