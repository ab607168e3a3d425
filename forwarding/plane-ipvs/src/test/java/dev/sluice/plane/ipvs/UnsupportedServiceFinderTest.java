package dev.sluice.plane.ipvs;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.config.model.forwarding.ConnectionLimits.SynProxy;
import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.linux.KernelVersion;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.lvs.ServiceTable.Features;
import dev.sluice.lvs.ServiceTable.Service;
import dev.sluice.lvs.contract.SampleServices;
import java.net.InetAddress;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Services that IPVS would forward wrongly are not given to it. */
class UnsupportedServiceFinderTest {
  private static final Service GRE =
      Tables.of("-A -t 192.0.2.10:80 -s rr\n-a -t 192.0.2.10:80 -r 10.2.0.11 -i --tun-type gre")
          .services()
          .getFirst();

  private static String verdict(Service service, String kernel) {
    return UnsupportedServiceFinder.findUnsupported(service, KernelVersion.parse(kernel), Set.of())
        .map(u -> u.reason() + "; " + u.remedy())
        .orElse("carried");
  }

  @Test
  void anOldKernelWouldSendIpipInsteadOfGre() {
    assertThat(verdict(GRE, "4.18.0")).contains("Linux 5.3", "type ipip");
    assertThat(verdict(GRE, "5.10.0")).isEqualTo("carried");
  }

  @Test
  void aServiceForSomeClientsIsNotOpenedToAll() {
    var net = new ServiceTable.Prefix(InetAddress.ofLiteral("10.0.0.0"), 8);
    Features plain = Features.NONE;
    var guarded =
        new Features(
            false,
            null,
            plain.timeouts(),
            plain.lostServer(),
            new ServiceTable.Access(List.of(), List.of(net)),
            0,
            SynProxy.OFF,
            plain.activation());
    assertThat(verdict(GRE.withFeatures(guarded), "6.1.0")).contains("access lists", "nftables");
  }

  @Test
  void fullNatIsNotTakenForNat() {
    var real = new ServiceTable.Real(GRE.reals().getFirst().key(), 1, ForwardingMethod.FULLNAT);
    assertThat(verdict(SampleServices.of(GRE.key(), "rr", List.of(real)), "6.1.0"))
        .contains("FNAT", "NAT with masquerading");
  }
}
