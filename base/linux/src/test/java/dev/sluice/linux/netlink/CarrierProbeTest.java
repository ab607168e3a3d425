package dev.sluice.linux.netlink;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.linux.TwoNamespaces;
import dev.sluice.linux.netlink.CarrierProbe.PollMethod;
import dev.sluice.linux.testing.TestNet;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Tag("netns")
@Timeout(120)
class CarrierProbeTest {
  @Test
  void aCableIsSeenByTheDriverAndByTheKernel() throws Exception {
    try (TwoNamespaces pair = TwoNamespaces.make()) {
      Void _ =
          pair.inLeft(() -> {
            try (CarrierProbe probe = CarrierProbe.open()) {
              assertThat(probe.carrier("left", PollMethod.ETHTOOL)).contains(true);
              assertThat(probe.carrier("left", PollMethod.IOCTL)).contains(true);
              String _ = TestNet.ip("-n", pair.right, "link", "set", "right", "down");
              assertThat(probe.carrier("left", PollMethod.ETHTOOL)).contains(false);
              TestNet.await(
                  "the kernel to notice",
                  () -> !probe.carrier("left", PollMethod.IOCTL).orElseThrow(),
                  () -> "a carrier");
              // A veth has no transceiver, and what does not exist has nothing.
              assertThat(probe.carrier("left", PollMethod.MII)).isEmpty();
              assertThat(probe.carrier("nowhere", PollMethod.ETHTOOL)).isEmpty();
            }
            return null;
          });
    }
  }
}
