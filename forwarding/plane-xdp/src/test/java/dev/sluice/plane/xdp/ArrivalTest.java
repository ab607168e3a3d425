package dev.sluice.plane.xdp;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.linux.MacAddress;
import dev.sluice.plane.xdp.Rig.Hook;
import dev.sluice.plane.xdp.Rig.Outcome;
import dev.sluice.plane.xdp.layout.DeviceTable;
import dev.sluice.plane.xdp.layout.Layout;
import dev.sluice.plane.xdp.layout.Verdict;
import java.util.Arrays;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * A frame is processed once. Tags outside the frame need a real kernel: packaging/trial/networks.
 */
@Tag("xdp")
class ArrivalTest {
  private static final byte[] SYN = Frame.tcp().flags(Frame.SYN).bytes();

  @ParameterizedTest
  @EnumSource
  void aTaggedFrameIsLeftToItsVlanDevice(Hook hook) {
    try (Rig rig = Rig.open()) {
      rig.apply(Rig.table(Rig.WEB, "rr", Rig.reals(1)));
      rig.resolve(1);
      byte[] packet = Arrays.copyOfRange(SYN, 14, SYN.length);
      for (int[] tags : new int[][] {{100}, {7, 100}}) {
        byte[] sent = Ip4.frame(packet, tags);
        Outcome out = rig.send(hook, sent);
        assertThat(out.passed(hook)).isTrue();
        assertThat(out.bytes()).isEqualTo(sent);
      }
      assertThat(rig.verdict(Verdict.TAGGED)).isEqualTo(2);
      assertThat(rig.plane.connections(1)).isEmpty();
      assertThat(rig.send(hook, Ip4.frame(packet)).forwarded(hook)).isTrue();
    }
  }

  @Test
  void tcForwardsWhatXdpHasMissedAndCountsNothingTwice() {
    try (Rig rig = Rig.open()) {
      rig.apply(Rig.table(Rig.WEB, "rr", Rig.reals(1)));
      var devices = new DeviceTable(rig.plane.maps().devices);
      devices.write(1, new MacAddress(0), Layout.DEVICE_XDP);
      assertThat(Rig.run(rig.tc("sluice_send"), SYN).forwarded(Hook.TC)).isTrue();
      assertThat(devices.isXdpBypassed(1)).isTrue();

      byte[] stray = Frame.tcp().from("11.0.0.1", 7).flags(Frame.ACK).bytes();
      for (int i = 0; i < 200; i++) {
        assertThat(rig.sendBehind(rig.send(Hook.XDP, stray)).passed(Hook.TC)).isTrue();
      }
      // Unlike the kernel, this thread can be preempted between the two hooks.
      assertThat(rig.verdict(Verdict.NO_CONNECTION)).isBetween(200L, 250L);
      assertThat(devices.isXdpBypassed(1)).isFalse();
    }
  }
}
