package dev.sluice.lab;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.scenarios.ConfigBlocks;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** On a single CPU, a real-time thread that waits for another thread would stop the machine. */
@Tag("netns")
@ExtendWith(LabExtension.class)
@Tag("rest")
class SingleCpuTest {
  private static final String CONFIGURATION =
      """
      global_defs {
        vrrp_rt_priority 50
      }
      bfd_instance router {
        neighbor_ip 10.90.0.2
      }
      """
          + ConfigBlocks.instance(255, "1", "10.90.0.100/24");

  @Test
  void vrrpAndBfdComeFirstWithoutARealTimeThread(Lab lab) {
    Requirements.tool("ps", "procps");
    LabHost host = lab.segment("lan").join(lab.host("director"), "10.90.0.1/24");
    LabDirector director =
        LabDirector.of(host, Requirements.sluice(), CONFIGURATION)
            .environment("SLUICE_JAVA_OPTS", "-XX:ActiveProcessorCount=1")
            .start();
    director.process().awaitLog("-> MASTER", Lab.AWAIT_TIMEOUT);
    director.process().awaitLog("vrrp_rt_priority has no effect", Lab.AWAIT_TIMEOUT);

    Await.until(
        "both threads have nice -20",
        Lab.AWAIT_TIMEOUT,
        () -> threads(director).containsAll(List.of("TS -20 vrrp", "TS -20 bfd")));
    assertThat(threads(director)).allMatch(thread -> thread.startsWith("TS "));
    assertThat(director.process().log()).doesNotContain("runs without");
  }

  private static List<String> threads(LabDirector director) {
    String pid = Long.toString(director.process().pid());
    String table = director.host().exec("ps", "-L", "-o", "cls=,ni=,comm=", pid);
    return table.lines().map(String::strip).toList();
  }
}
