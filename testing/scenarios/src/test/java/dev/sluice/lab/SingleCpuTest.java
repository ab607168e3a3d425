package dev.sluice.lab;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** On a single CPU, a real-time thread that waits for another thread would stop the machine. */
@Tag("netns")
@ExtendWith(LabExtension.class)
class SingleCpuTest {
  @Test
  void vrrpComesFirstWithoutARealTimeThread(Lab lab) {
    Requirements.tool("ps", "procps");
    Host host = lab.segment("lan").join(lab.host("director"), "10.90.0.1/24");
    Director director =
        Director.of(host, Requirements.sluice(), ConfigBlocks.instance(255, "1", "10.90.0.100/24"))
            .environment("SLUICE_JAVA_OPTS", "-XX:ActiveProcessorCount=1")
            .start();
    director.process().awaitLog("-> MASTER", Lab.PATIENCE);

    String pid = Long.toString(director.process().pid());
    assertThat(host.exec("ps", "-L", "-o", "cls=,ni=,comm=", pid).lines().map(String::strip))
        .contains("TS -20 vrrp")
        .allMatch(thread -> thread.startsWith("TS "));
    assertThat(director.process().log()).doesNotContain("real-time");
  }
}
