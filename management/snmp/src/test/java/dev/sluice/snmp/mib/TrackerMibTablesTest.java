package dev.sluice.snmp.mib;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.snmp.agentx.AgentxPdu;
import dev.sluice.snmp.agentx.Oid;
import dev.sluice.snmp.agentx.SnmpValue;
import dev.sluice.snmp.agentx.VarBind;
import dev.sluice.snmp.subject.SnmpDataSource.DaemonSnapshot;
import dev.sluice.vrrp.VrrpSnapshot;
import dev.sluice.vrrp.VrrpSnapshot.Tracker;
import dev.sluice.vrrp.VrrpState;
import dev.sluice.vrrp.machine.EffectivePriority.Source;
import dev.sluice.vrrp.machine.TrackerReading;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class TrackerMibTablesTest {
  private static final String FILE =
      """
      global_defs {
        enable_snmp_vrrp
      }
      track_file level {
        file /run/level
      }
      vrrp_track_process web {
        process nginx
      }
      """;

  private static SnmpValue ask(Oid name, Tracker tracker) {
    var director = new SnmpRequestHandlerTest.Director(FILE);
    DaemonSnapshot idle = director.snapshot();
    var vrrp = new VrrpSnapshot(List.of(instance(tracker)), List.of(), List.of(), false, Map.of());
    var now =
        new DaemonSnapshot(
            "sluice",
            "director1",
            idle.configuration(),
            idle.configuration().global().monitoring().snmp(),
            vrrp,
            idle.bfd(),
            List.of(),
            List.of(),
            List.of());
    var state = new MibSnapshot(now, new ServicePageCache(director, () -> 1));
    var answers =
        new SnmpRequestHandler(
            EnabledMibs.of(idle.configuration().global().monitoring().snmp()).objects(),
            () -> state);
    VarBind found =
        answers
            .handle(
                new AgentxPdu.Body.GetNext(List.of(new AgentxPdu.Range(name, true, Oid.of("1.4")))))
            .values()
            .getFirst();
    assertThat(found.name()).isEqualTo(name);
    return found.value();
  }

  private static VrrpSnapshot.Instance instance(Tracker tracker) {
    return new VrrpSnapshot.Instance(
        "web",
        VrrpState.MASTER,
        51,
        3,
        "eth0",
        null,
        100,
        100,
        "",
        List.of(),
        List.of(),
        null,
        0,
        Duration.ZERO,
        Duration.ZERO,
        true,
        null,
        Instant.EPOCH,
        null,
        Map.of(),
        List.of(),
        List.of(tracker),
        VrrpSnapshot.Election.none(),
        new VrrpSnapshot.Lease(0, false),
        new VrrpSnapshot.Adverts(true, 0, 0, VrrpSnapshot.Copies.NONE, Map.of()));
  }

  @Test
  void numberOfProcessesDoesNotDependOnTheWording() {
    var tracker =
        new Tracker(
            Source.PROCESS,
            "web",
            0,
            false,
            new TrackerReading.Up(),
            3,
            "1 or more wanted",
            0,
            false,
            false);
    assertThat(ask(MibRoots.VRRP.append(21, 1, 13, 1), tracker))
        .isEqualTo(MibValueConverter.number(3));
  }

  @Test
  void numberInFileIsLimitedToTheColumnsRange() {
    assertThat(valueOfFile(-7)).isEqualTo(MibValueConverter.number(-7));
    assertThat(valueOfFile(5_000_000_000L)).isEqualTo(MibValueConverter.number(Integer.MAX_VALUE));
  }

  private static SnmpValue valueOfFile(long number) {
    var reading = new TrackerReading.FileValue(number);
    return ask(
        MibRoots.VRRP.append(13, 1, 4, 1),
        new Tracker(Source.FILE, "level", 1, false, reading, 0, "", 0, false, false));
  }
}
