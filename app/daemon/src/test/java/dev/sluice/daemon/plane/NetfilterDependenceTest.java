package dev.sluice.daemon.plane;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.api.RuntimeDir;
import dev.sluice.config.ConfigEnvironment;
import dev.sluice.config.ConfigLoader;
import dev.sluice.daemon.plane.PlaneKindDecision.Kind;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class NetfilterDependenceTest {
  private static final String WHY = "the firewall restricts the clients";
  private static final String CLUSTER =
      "cluster {\n director lb1 192.0.2.11\n director lb2 192.0.2.12\n}\n";

  private static String service(String line) {
    return "virtual_server 192.0.2.10 80 {\n lb_kind DR\n protocol TCP\n %s\n real_server 192.0.2.21 80 {\n }\n}\n"
        .formatted(line);
  }

  private static @Nullable String reason(NetfilterDependence host, String file) {
    return host.reasonToKeepIpvs(
        ConfigLoader.parse("test", file, ConfigEnvironment.ofDirector("lb1")));
  }

  private static NetfilterDependence restricted(@Nullable Kind last, boolean fromIpvs) {
    return new NetfilterDependence(last, null, () -> fromIpvs, () -> Optional.of(WHY));
  }

  @Test
  void onlyAHostThatComesFromIpvsKeepsIt() {
    assertThat(reason(restricted(null, true), service(""))).isEqualTo(WHY);
    assertThat(reason(restricted(Kind.IPVS, false), service(""))).isEqualTo(WHY);
    assertThat(reason(restricted(null, false), service(""))).isNull();
    assertThat(reason(restricted(Kind.XDP, true), service(""))).isNull();
  }

  @Test
  void aFileThatWasWrittenForEbpfGetsIt() {
    assertThat(reason(restricted(null, true), CLUSTER + service(""))).isNull();
    assertThat(reason(restricted(null, true), service("max_new_connections 5"))).isNull();
    assertThat(reason(restricted(null, true), service("allow 203.0.113.0/24"))).isNull();
  }

  @Test
  void theChoiceHoldsWithoutTheFirewallUntilIpvsCannotServeTheFile() {
    var rebooted = new NetfilterDependence(Kind.IPVS, WHY, () -> false, Optional::empty);
    assertThat(reason(rebooted, service(""))).isEqualTo(WHY);
    assertThat(reason(rebooted, CLUSTER + service(""))).isEqualTo(WHY);
    assertThat(reason(rebooted, service("allow 203.0.113.0/24"))).isNull();
  }

  @Test
  void theStoredReasonEndsWhenEbpfForwards(@TempDir Path folder) {
    RuntimeDir runtime = RuntimeDir.of(folder.toString(), Map.of());
    LastPlaneKindFile.write(runtime, PlaneKindDecision.forNetfilter(WHY));
    assertThat(LastPlaneKindFile.read(runtime)).contains(Kind.IPVS);
    assertThat(LastPlaneKindFile.readReason(runtime)).isEqualTo(WHY);
    LastPlaneKindFile.write(runtime, new PlaneKindDecision(Kind.XDP, "lvs_plane requests it"));
    assertThat(LastPlaneKindFile.readReason(runtime)).isNull();
  }
}
