package dev.sluice.director.handover;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class ConnectionFateTest {
  @Test
  void onlyWhatMayBreakIsSaid() {
    assertThat(new ConnectionFate(0, false, false, false).text(false)).isNull();
    assertThat(new ConnectionFate(4120, true, false, false).text(true)).isNull();
    assertThat(new ConnectionFate(4120, true, false, false).text(false))
        .startsWith(
            "of 4,120 connections those that the other directors have not received will break");
    assertThat(new ConnectionFate(1, false, false, false).text(false))
        .startsWith("1 connection breaks: ")
        .contains("connection_sync");
    assertThat(new ConnectionFate(2, false, true, false).text(false)).contains("lvs_sync_daemon");
    assertThat(new ConnectionFate(2, false, false, true).text(false)).contains("sloppy_tcp");
  }
}
