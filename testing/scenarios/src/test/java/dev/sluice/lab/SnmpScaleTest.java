package dev.sluice.lab;

import static dev.sluice.lab.SnmpMachine.MIB;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.scenarios.Capture;
import dev.sluice.scenarios.CapturedFrame;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.parallel.Isolated;

/**
 * Walks over 10,000 services of 10 servers, beside adverts every 100 ms. The servers' columns are
 * walked in bulk: for 100,000 single requests snmpd alone needs most of the ten seconds. A busy
 * host can make it fail, so it says how much time that has taken away.
 */
@Tag("netns")
@Tag("xdp")
@Tag("long")
@Isolated
@ExtendWith(LabExtension.class)
class SnmpScaleTest {
  private static final int SERVICES = 10_000;
  private static final int SERVERS = 10;
  private static final Duration WALK = Duration.ofSeconds(10);

  /** Twice the interval; a backup would take over after more than three. */
  private static final Duration SILENCE = Duration.ofMillis(200);

  private static String configuration(SnmpMachine machine) {
    var text =
        new StringBuilder(
            """
            global_defs {
              enable_snmp_vrrp
              enable_snmp_checker
              snmp_socket unix:%s
            }
            vrrp_instance web {
              interface eth0
              version 3
              virtual_router_id 51
              priority 100
              advert_int 0.1
              virtual_ipaddress {
                10.94.1.100/24
              }
            }
            """
                .formatted(machine.socket()));
    for (int i = 0; i < SERVICES; i++) {
      text.append("virtual_server 10.94.1.100 " + (10_000 + i) + " {\n");
      text.append("lb_algo rr\nlb_kind NAT\nprotocol TCP\n");
      for (int j = 0; j < SERVERS; j++) {
        text.append("real_server 10.94.1." + (20 + j) + " " + (10_000 + i) + " {\nweight 1\n}\n");
      }
      text.append("}\n");
    }
    return text.toString();
  }

  @Test
  void aLongColumnIsWalkedInTimeAndDelaysNoAdvert(Lab lab) throws IOException {
    Requirements.root();
    VirtualSwitch lan = lab.segment("lan");
    SnmpMachine machine = SnmpMachine.on(lan.join(lab.host("one"), "10.94.1.1/24"));
    Capture wire = Capture.on(lab, lan);
    LabProcess _ = machine.agent();
    LabDirector.of(machine.host(), Requirements.sluice(), configuration(machine)).start();
    machine.awaitValue(MIB + ".2.3.1.4.1", "INTEGER: 2");
    machine.awaitValue(MIB + ".3.4.1.6." + SERVICES + "." + SERVERS, "INTEGER: 1");

    // A slow or busy machine gets more time: for a row, thrice what it needs in a short column.
    long shortBegin = System.nanoTime();
    assertThat(machine.run("snmpbulkwalk", MIB + ".3.3.1.27").orThrow()).hasLineCount(SERVICES);
    Duration limit =
        Duration.ofNanos(Math.max(WALK.toNanos(), 3 * SERVERS * (System.nanoTime() - shortBegin)));

    record Walk(String program, String column, String name, int rows) {}
    for (Walk walk :
        List.of(
            new Walk("snmpbulkwalk", ".3.4.1.6", "realServerStatus", SERVICES * SERVERS),
            new Walk("snmpbulkwalk", ".3.4.1.14", "realServerStatsConns", SERVICES * SERVERS),
            new Walk("snmpwalk", ".3.3.1.27", "virtualServerStatsConns", SERVICES))) {
      Duration stolenBefore = stolen();
      long begin = System.nanoTime();
      String lines = machine.run(walk.program, MIB + walk.column).orThrow();
      long end = System.nanoTime();
      Duration stolen = stolen().minus(stolenBefore);
      lab.await("the next advert", () -> !wire.adverts(end).isEmpty());
      long longest = 0;
      long before = begin;
      for (CapturedFrame.Advert advert : wire.adverts(begin)) {
        longest = Math.max(longest, advert.nanos() - before);
        before = advert.nanos();
      }
      System.out.printf(
          "%s %s: %d rows in %.1f s, at most %d ms between adverts, %.1f s stolen%n",
          walk.program,
          walk.name,
          walk.rows,
          (end - begin) / 1e9,
          longest / 1_000_000,
          stolen.toMillis() / 1e3);
      assertThat(lines.lines().count()).isEqualTo(walk.rows);
      assertThat(Duration.ofNanos(longest)).isLessThan(SILENCE);
      assertThat(Duration.ofNanos(end - begin))
          .as("the walk, with %s stolen", stolen)
          .isLessThan(limit);
    }
  }

  /** The time that the processors of a virtual machine have waited for their host: proc(5). */
  private static Duration stolen() throws IOException {
    String[] ticks = Files.readAllLines(Path.of("/proc/stat")).getFirst().split(" +", -1);
    return Duration.ofMillis(10 * Long.parseLong(ticks[8]));
  }
}
