package dev.sluice.cli.top;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.sluice.cli.status.StatusTextTest;
import org.junit.jupiter.api.Test;

class ServiceLineTest {
  @Test
  void aPausedServerIsAFaultOfItsService() {
    ServiceLine line =
        ServiceLine.of(StatusTextTest.withServers("paused", "\"refused\"")).getLast();
    assertThat(line.fault()).isEqualTo(ServiceLine.Fault.SOME);
    assertThat(line.up()).isZero();
    assertThat(line.trouble()).isEqualTo("[2001:db8::53]:53 is paused: refused");
  }

  @Test
  void whatTheDaemonWritesIsRead() {
    for (ServiceLine line : Answers.reading(1, Answers.services(1)).services()) {
      assertThat(line.line()).endsWith("\n").hasLineCount(1);
      assertThat(ServiceLine.parse(line.line().strip())).isEqualTo(line);
      assertThat(ServiceLine.parse(line.line().replace("\n", "") + "\tof a newer daemon"))
          .isEqualTo(line);
    }
    assertThatThrownBy(() -> ServiceLine.parse("a\tb")).hasMessageContaining("a\tb");
  }
}
