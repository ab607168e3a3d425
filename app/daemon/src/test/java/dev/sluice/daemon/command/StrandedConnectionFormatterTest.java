package dev.sluice.daemon.command;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.daemon.vrrp.StrandedConnectionResetter.Count;
import java.net.InetAddress;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

class StrandedConnectionFormatterTest {
  private static final InetAddress VIP = InetAddress.ofLiteral("192.0.2.10");
  private static final Map<InetAddress, Long> OPEN =
      Map.of(VIP, 19L, InetAddress.ofLiteral("192.0.2.9"), 5L);

  @Test
  void onlyTheConnectionsOfTheMovingVipAreCounted() {
    assertThat(
            StrandedConnectionFormatter.describeLeaving(Set.of(VIP), new Count(OPEN, true), false))
        .startsWith("19 connections to 192.0.2.10 will break")
        .contains("get a reset");
  }

  @Test
  void noResetIsPromisedWhereTheKernelCannotSendOne() {
    assertThat(
            StrandedConnectionFormatter.describeLeaving(Set.of(VIP), new Count(OPEN, false), true))
        .startsWith("19 connections to 192.0.2.10 broke")
        .contains("cannot reset them", "hang");
    assertThat(
            StrandedConnectionFormatter.describeLeaving(
                Set.of(VIP), new Count(Map.of(), false), false))
        .contains("can neither count nor reset");
  }

  @Test
  void theConnectionsOfAContainerAreNotCountedAsZero() {
    var count = new Count(Map.of(VIP, 0L), true, Set.of(VIP));
    assertThat(StrandedConnectionFormatter.describeLeaving(Set.of(VIP), count, false))
        .startsWith("all connections to 192.0.2.10 will break")
        .contains("container", "neither count nor reset");
  }

  @Test
  void aProgramBesideAContainerStillHasItsCount() {
    var count = new Count(Map.of(VIP, 4L), true, Set.of(VIP));
    assertThat(StrandedConnectionFormatter.describeLeaving(Set.of(VIP), count, false))
        .startsWith("4 connections to 192.0.2.10 will break")
        .endsWith("in a container are neither counted nor reset");
  }
}
