package dev.sluice.plane.xdp;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.lvs.ServiceTable;
import dev.sluice.lvs.ServiceTable.Activation;
import dev.sluice.lvs.contract.SampleServices;
import dev.sluice.plane.xdp.Rig.Hook;
import dev.sluice.plane.xdp.Rig.Outcome;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A service whose address may come at any moment, as that of a backup with a virtual MAC. */
@Tag("xdp")
@Tag("netns")
class AwaitedAddressTest {
  private static final String VIP = Rig.WEB.address().getHostAddress();

  private final ServiceTable.Service service = SampleServices.of(Rig.WEB, "rr", Rig.reals(1));

  @Test
  void itsPacketsAreForwardedOnlyWhileTheAddressIsHereAndNeverReset() {
    try (Rig rig = Rig.open();
        var net = new ForwardNet()) {
      rig.apply(new ServiceTable(List.of(service)));
      for (Hook hook : Hook.values()) {
        assertThat(send(net, rig, hook, Frame.SYN).forwarded(hook)).isTrue();
        assertThat(send(net, rig, hook, Frame.ACK).forwarded(hook)).isTrue();
      }
      rig.apply(new ServiceTable(List.of(service.withActivation(Activation.BY_ROUTE))));
      for (Hook hook : Hook.values()) {
        assertThat(send(net, rig, hook, Frame.ACK).passed(hook)).as("elsewhere").isTrue();
        net.director.address("d0", VIP + "/32");
        assertThat(send(net, rig, hook, Frame.ACK).forwarded(hook)).as("here").isTrue();
        net.director.sysctl("net.ipv4.ip_forward", "0");
        assertThat(send(net, rig, hook, Frame.ACK).dropped(hook)).as("not known").isTrue();
        net.director.sysctl("net.ipv4.ip_forward", "1");
        net.director.ip("addr", "del", VIP + "/32", "dev", "d0");
      }
    }
  }

  private static Outcome send(ForwardNet net, Rig rig, Hook hook, int flags) {
    Frame frame = Frame.tcp().from("198.51.100.1", 40_000).flags(flags);
    return net.inDirector(() -> rig.send(hook, frame));
  }
}
