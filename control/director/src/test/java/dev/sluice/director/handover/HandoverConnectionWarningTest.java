package dev.sluice.director.handover;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.director.handover.HandoverConnectionWarning.Protection;
import org.junit.jupiter.api.Test;

class HandoverConnectionWarningTest {
  @Test
  void warnsOnlyAboutConnectionsThatMayBreak() {
    assertThat(new HandoverConnectionWarning(0, Protection.NONE).warning()).isNull();
    assertThat(new HandoverConnectionWarning(4120, Protection.CONNECTION_SYNC).warningUnless(true))
        .isNull();
    assertThat(new HandoverConnectionWarning(4120, Protection.CONNECTION_SYNC).warning())
        .startsWith(
            "of 4,120 connections those that the other directors have not received will break");
    assertThat(new HandoverConnectionWarning(1, Protection.NONE).warning())
        .startsWith("1 connection breaks: ")
        .contains("connection_sync");
    assertThat(new HandoverConnectionWarning(2, Protection.IPVS_SYNC_DAEMON).warning())
        .contains("lvs_sync_daemon");
    assertThat(new HandoverConnectionWarning(2, Protection.SLOPPY_TCP).warning())
        .contains("sloppy_tcp");
  }
}
