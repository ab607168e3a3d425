package dev.sluice.plane.xdp;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.linux.MacAddress;
import dev.sluice.plane.xdp.Rig.Hook;
import dev.sluice.plane.xdp.layout.DeviceTable;
import java.nio.ByteBuffer;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** When the kernel may answer for a virtual MAC. */
@Tag("xdp")
class VirtualMacTest {
  private static final MacAddress OURS = MacAddress.parse("00:00:5e:00:01:33");
  private static final MacAddress OTHER = MacAddress.parse("00:00:5e:00:01:34");
  private static final long HOUR_NANOS = 3_600_000_000_000L;

  enum Kind {
    ARP_REQUEST,
    GRATUITOUS_ARP,
    ADVERT,
    ADVERT_IPV6,
    NEIGHBOUR_SOLICITATION,
    NEIGHBOUR_ADVERTISEMENT;

    byte[] from(MacAddress source) {
      byte[] bytes = new byte[86];
      ByteBuffer frame =
          ByteBuffer.wrap(bytes).put(MacAddress.BROADCAST.bytes()).put(source.bytes());
      ByteBuffer _ =
          switch (this) {
            case ARP_REQUEST -> frame.putShort((short) 0x0806).putInt(28, 9).putInt(38, 100);
            case GRATUITOUS_ARP -> frame.putShort((short) 0x0806).putInt(28, 100).putInt(38, 100);
            case ADVERT -> frame.putShort((short) 0x0800).put(23, (byte) 112);
            case ADVERT_IPV6 -> ipv6(frame, 112);
            case NEIGHBOUR_SOLICITATION -> ipv6(frame, 58).put(54, (byte) 135);
            case NEIGHBOUR_ADVERTISEMENT -> ipv6(frame, 58).put(54, (byte) 136);
          };
      return bytes;
    }

    private static ByteBuffer ipv6(ByteBuffer frame, int nextHeader) {
      return frame.putShort((short) 0x86dd).put(20, (byte) nextHeader);
    }
  }

  private static boolean passes(Rig rig, Hook hook, byte[] frame) {
    Rig.Outcome outcome = rig.send(hook, frame);
    return (hook == Hook.XDP ? rig.sendBehind(outcome) : outcome).passed(Hook.TC);
  }

  @ParameterizedTest
  @CsvSource({
    "TC, ADVERT, ARP_REQUEST, true",
    "TC, GRATUITOUS_ARP, ARP_REQUEST, false",
    "TC, ADVERT_IPV6, NEIGHBOUR_SOLICITATION, false",
    "TC, NEIGHBOUR_ADVERTISEMENT, NEIGHBOUR_SOLICITATION, true",
    "XDP, ADVERT, ARP_REQUEST, false"
  })
  void onlyTheSuccessorOfAnOverdueDaemonSilencesIt(
      Hook hook, Kind takeover, Kind question, boolean holdResets) {
    try (Rig rig = Rig.open()) {
      new DeviceTable(rig.plane.maps().devices).write(1, OURS, 0);
      byte[] asks = question.from(OTHER);

      rig.plane.virtualMacOverdueAt(System.nanoTime() + HOUR_NANOS, holdResets);
      assertThat(List.of(takeover.from(OURS), asks))
          .as("a live daemon's own frame is reflected")
          .allMatch(frame -> passes(rig, hook, frame));

      rig.plane.virtualMacOverdueAt(System.nanoTime(), holdResets);
      assertThat(List.of(takeover.from(OTHER), question.from(OURS), asks))
          .as("overdue, without a successor")
          .allMatch(frame -> passes(rig, hook, frame));

      boolean _ = passes(rig, hook, takeover.from(OURS));
      assertThat(passes(rig, hook, asks)).as("with a successor").isFalse();
      assertThat(passes(rig, hook, Kind.ADVERT.from(OURS))).as("its adverts").isTrue();

      rig.plane.virtualMacOverdueAt(System.nanoTime(), holdResets);
      assertThat(passes(rig, hook, asks)).as("back, and overdue again").isTrue();
    }
  }
}
