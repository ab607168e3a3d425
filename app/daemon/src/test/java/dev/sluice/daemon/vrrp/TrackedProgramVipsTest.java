package dev.sluice.daemon.vrrp;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.config.ConfigEnvironment;
import dev.sluice.config.ConfigLoader;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import org.junit.jupiter.api.Test;

class TrackedProgramVipsTest {
  private static final InetAddress VIP = InetAddress.ofLiteral("192.0.2.10");
  private static final String PROGRAM = "vrrp_track_program nginx {;port 80;};";
  private static final String TRACKS = "track_program {;nginx;};";

  private static String instance(String lines) {
    return "vrrp_instance web {;interface eth0;virtual_router_id 51;"
        + "virtual_ipaddress {;192.0.2.10;};"
        + lines
        + "};";
  }

  private static TrackedProgramVips next(TrackedProgramVips before, String text) {
    return before.next(
        ConfigLoader.parse("x", text.replace(';', '\n'), ConfigEnvironment.ofThisHost())
            .configuration());
  }

  private static TrackedProgramVips of(String text) {
    return next(TrackedProgramVips.NONE, text);
  }

  @Test
  void onlyInstancesThatTrackAProgramHaveTheirConnectionsReset() {
    assertThat(of(instance("")).all()).isEmpty();
    assertThat(of(PROGRAM + instance(TRACKS)).vipsOf(List.of("web"))).containsExactly(VIP);
    String group = "vrrp_sync_group all {;group {;web;};" + TRACKS + "};";
    assertThat(of(PROGRAM + instance("") + group).all()).containsExactly(VIP);
  }

  @Test
  void aReloadResetsAVipThatItRemovesButNotOneThatItStopsTracking() {
    TrackedProgramVips before = of(PROGRAM + instance(TRACKS));
    assertThat(next(before, "").all()).containsExactly(VIP);
    assertThat(next(before, instance("")).all()).isEmpty();
  }

  @Test
  void thePortsOfVirtualServersAreSpared() {
    TrackedProgramVips addresses =
        of(
            PROGRAM
                + instance(TRACKS)
                + "virtual_server 192.0.2.10 80 {;protocol TCP;real_server 192.0.2.11 80 {;};};"
                + "virtual_server 192.0.2.10 443 {;protocol UDP;real_server 192.0.2.11 443 {;};};");
    assertThat(addresses.isForwarded(new InetSocketAddress(VIP, 80))).isTrue();
    assertThat(addresses.isForwarded(new InetSocketAddress(VIP, 443))).isFalse();
    assertThat(addresses.hasMarkedService()).isFalse();
  }
}
