package dev.sluice.plane.xdp;

import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.lvs.DataPlane.Connection;
import dev.sluice.lvs.ServiceTable.Real;
import dev.sluice.lvs.connection.ConnectionState;
import dev.sluice.lvs.golden.IpvsVectors;
import dev.sluice.plane.xdp.Rig.Hook;
import dev.sluice.plane.xdp.layout.Layout;
import dev.sluice.plane.xdp.options.IpvsSysctls;
import java.lang.foreign.MemorySegment;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestFactory;

/** Every SCTP transition that was recorded from the kernel's IPVS, but for {@link Deviation}. */
@Tag("golden")
@Tag("xdp")
class SctpStatesGoldenTest {
  private static final VirtualServer.Key SIGNALS = Rig.key(Protocol.SCTP, "192.0.2.10", 3868);

  @TestFactory
  Stream<DynamicTest> transitionsAreAsRecorded() {
    List<String> lines = IpvsVectors.lines(IpvsVectors.file("sctp-states.tsv"));
    Rig rig = Rig.open();
    List<DynamicTest> tests = new ArrayList<>();
    for (Hook hook : Hook.values()) {
      for (String line : lines) {
        String[] f = line.split("\t", -1);
        if (!line.startsWith("#") && f.length >= 7) {
          tests.add(
              DynamicTest.dynamicTest(
                  hook + " " + Deviation.title(f), () -> check(rig, hook, Deviation.expected(f))));
        }
      }
    }
    return tests.stream().onClose(rig::close);
  }

  /** RFC 9260, 3.2. */
  private static int chunk(String name) {
    return switch (name) {
      case "DATA" -> 0;
      case "INIT" -> 1;
      case "INIT_ACK" -> 2;
      case "ABORT" -> 6;
      case "SHUTDOWN" -> 7;
      case "SHUTDOWN_ACK" -> 8;
      case "ERROR" -> 9;
      case "COOKIE_ECHO" -> 10;
      case "COOKIE_ACK" -> 11;
      case "SHUTDOWN_COMPLETE" -> 14;
      default -> throw new AssertionError(name);
    };
  }

  private static int state(String shown) {
    return Stream.of(ConnectionState.values())
        .filter(s -> s.name().startsWith("SCTP_") && s.displayName().equals(shown))
        .findFirst()
        .orElseThrow()
        .number();
  }

  private static void check(Rig rig, Hook hook, String[] row) {
    boolean none = row[3].equals("NONE");
    Real real = Rig.real(11, 1);
    if (row[1].equals("masq")) {
      real = new Real(real.key(), 1, ForwardingMethod.NAT);
    }
    rig.apply(Rig.table(SIGNALS, "rr", List.of(real)));
    rig.forgetConnections();
    // From NONE the recordings are of entries that begin with any packet.
    IpvsSysctls.Builder knobs = IpvsSysctls.IPVS.toBuilder();
    assertThat(knobs.set("sloppy_sctp", none ? 1 : 0)).isTrue();
    // The recorded entries were made to go on, as some are CLOSED.
    assertThat(knobs.set("conn_reuse_mode", 0)).isTrue();
    rig.plane.setSysctls(knobs.build());
    if (!none) {
      var _ = rig.send(hook, Frame.sctp(1).at("192.0.2.10", 3868));
      force(rig.plane.maps().halfOpenConnections, state(row[3]));
    }
    Frame frame = Frame.sctp(chunk(row[4].substring(2)));
    if (row[4].startsWith("o:")) {
      var _ = rig.send(hook, frame.from("10.2.0.11", 80).at("198.51.100.1", 40000));
    } else {
      boolean forwarded = rig.send(hook, frame.at("192.0.2.10", 3868)).forwarded(hook);
      assertThat(forwarded).isEqualTo(!row[5].equals("-"));
    }
    if (row[5].equals("-")) {
      assertThat(rig.plane.connections(1)).isEmpty();
      return;
    }
    Connection after = rig.plane.connections(2).getFirst();
    assertThat(after.state()).isEqualTo(row[5]);
    // Right after a packet the kernel's tick may already have taken a second from the time shown.
    assertThat(after.expiresInSeconds() - Integer.parseInt(row[6])).isBetween(0L, 1L);
  }

  /** Puts the only entry into a state. */
  private static void force(MemorySegment table, int state) {
    for (long at = 0; at < table.byteSize(); at += Layout.Conn.SIZE) {
      if (table.get(JAVA_LONG, at + Layout.Conn.KEY) != 0) {
        int meta = table.get(JAVA_INT, at + Layout.Conn.META);
        int cleared = meta & ~(Layout.STATE_MASK << Layout.STATE_SHIFT);
        table.set(JAVA_INT, at + Layout.Conn.META, cleared | state << Layout.STATE_SHIFT);
      }
    }
  }
}
