package dev.sluice.director.handover;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.director.handover.ConnectionImpact.Protection;
import org.junit.jupiter.api.Test;

class ConnectionImpactTest {
  @Test
  void warnsOnlyAboutConnectionsThatMayBreak() {
    assertThat(new ConnectionImpact(0, Protection.NONE).warning()).isNull();
    assertThat(new ConnectionImpact(4120, Protection.CONNECTION_SYNC).warningUnless(true)).isNull();
    assertThat(new ConnectionImpact(4120, Protection.CONNECTION_SYNC).warning())
        .startsWith(
            "of 4,120 connections those that the other directors have not received will break");
    assertThat(new ConnectionImpact(1, Protection.NONE).warning())
        .startsWith("1 connection breaks: ")
        .contains("connection_sync");
    assertThat(new ConnectionImpact(2, Protection.IPVS_SYNC_DAEMON).warning())
        .contains("lvs_sync_daemon");
    assertThat(new ConnectionImpact(2, Protection.SLOPPY_TCP).warning()).contains("sloppy_tcp");
  }
}
