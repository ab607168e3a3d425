package dev.sluice.report.dump;

import dev.sluice.bfd.BfdDiagnostic;
import dev.sluice.bfd.BfdSettings;
import dev.sluice.bfd.BfdSnapshot;
import dev.sluice.config.model.track.BfdInstance;
import dev.sluice.linux.Addresses;
import java.net.Inet4Address;
import java.time.Duration;
import java.time.Instant;
import java.util.Locale;

/**
 * Writes the section {@code < BFD Topology >} of {@code keepalived_bfd.data}, which lists the BFD
 * sessions, for {@link KeepalivedDumpWriter}. Details that only keepalived's process has, such as
 * file descriptors and threads, are left out.
 */
final class BfdSessionDumpSection {
  private BfdSessionDumpSection() {}

  static void write(KeepalivedDumpSnapshot input, DumpTextBuilder out) {
    out.section("BFD Topology");
    input.bfd().sessions().forEach(session -> write(input, session, out));
  }

  private static void write(
      KeepalivedDumpSnapshot input, BfdSnapshot.Session s, DumpTextBuilder out) {
    BfdSettings settings = s.settings();
    BfdSettings.Timing timing = settings.timing();
    out.topLevel("BFD Instance = " + s.party().name());
    out.property("Neighbor IP", Addresses.text(s.party().peer()));
    if (settings.ends().local() != null) {
      out.property("Source IP", Addresses.text(settings.ends().local()));
    }
    out.property("Required min RX interval", micros(timing.minRx()));
    out.property("Desired min TX interval", micros(timing.minTx()));
    out.property("Desired idle TX interval", micros(timing.idleTx()));
    out.property("Detection multiplier", timing.multiplier());
    input.configuration().trackers().bfdInstances().stream()
        .filter(b -> b.name().equals(s.party().name()))
        .findFirst()
        .ifPresent(b -> configured(b, out));
    out.property("local state", s.state().label());
    out.property("remote state", s.peerState().label());
    out.property("local discriminator", hexadecimal(s.discriminator()));
    out.property("remote discriminator", hexadecimal(s.peerDiscriminator()));
    out.property("local diag", titleCase(s.diagnostic()));
    out.property("remote diag", titleCase(s.peerDiagnostic()));
    out.property("local tx intv", micros(s.txInterval()));
    out.property("remote tx intv", micros(s.rxInterval()));
    out.property("local detection time", micros(s.detection()));
    Duration ago = s.sinceLastPacket();
    if (ago == null) {
      out.property("last_seen", "[never]");
    } else {
      Instant at = input.now().minus(ago);
      out.property("last seen", "%d.%06d".formatted(at.getEpochSecond(), at.getNano() / 1000));
    }
  }

  private static void configured(BfdInstance b, DumpTextBuilder out) {
    out.property(
        b.transport().neighbour() instanceof Inet4Address ? "TTL" : "hoplimit",
        b.transport().ttl());
    out.property("max_hops", b.transport().maxHops());
    out.property("passive", b.passive());
    if (b.authentication() != null) {
      out.property("Authentication type", b.authentication().type().name());
      b.authentication().keys().forEach(key -> out.property("Key " + key.id(), "********"));
    }
    out.property("send event to VRRP process", b.clients().vrrp() ? "Yes" : "No");
    out.property("send event to checker process", b.clients().checker() ? "Yes" : "No");
  }

  private static String micros(Duration interval) {
    return interval.toNanos() / 1000 + " us";
  }

  private static String hexadecimal(int discriminator) {
    return "0x" + Integer.toHexString(discriminator);
  }

  /** Capitalizes each word of a diagnostic, as keepalived does. */
  private static String titleCase(BfdDiagnostic diagnostic) {
    var text = new StringBuilder();
    for (String word : diagnostic.description().split(" ", -1)) {
      text.append(text.isEmpty() ? "" : " ")
          .append(word.substring(0, 1).toUpperCase(Locale.ROOT))
          .append(word.substring(1));
    }
    return text.toString();
  }
}
