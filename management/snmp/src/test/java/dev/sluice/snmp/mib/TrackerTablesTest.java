package dev.sluice.snmp.mib;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.snmp.agentx.Oid;
import dev.sluice.snmp.agentx.Pdu;
import dev.sluice.snmp.agentx.Value;
import dev.sluice.snmp.agentx.VarBind;
import dev.sluice.snmp.subject.Subject.Situation;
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

class TrackerTablesTest {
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

  private static Value ask(Oid name, Tracker tracker) {
    var director = new AnswersTest.Director(FILE);
    Situation idle = director.situation();
    var vrrp = new VrrpSnapshot(List.of(instance(tracker)), List.of(), List.of(), false, Map.of());
    var now =
        new Situation(
            "sluice",
            "director1",
            idle.configuration(),
            idle.configuration().global().monitoring().snmp(),
            vrrp,
            idle.bfd(),
            List.of(),
            List.of(),
            List.of());
    var state = new State(now, new ServicePages(director, () -> 1));
    var answers =
        new Answers(
            Mibs.of(idle.configuration().global().monitoring().snmp()).objects(), () -> state);
    VarBind found =
        answers
            .to(new Pdu.Body.GetNext(List.of(new Pdu.Range(name, true, Oid.of("1.4")))))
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
        new VrrpSnapshot.Adverts(true, 0, 0));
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
    assertThat(ask(Names.VRRP.then(21, 1, 13, 1), tracker)).isEqualTo(Values.number(3));
  }

  @Test
  void numberInFileIsLimitedToTheColumnsRange() {
    assertThat(valueOfFile(-7)).isEqualTo(Values.number(-7));
    assertThat(valueOfFile(5_000_000_000L)).isEqualTo(Values.number(Integer.MAX_VALUE));
  }

  private static Value valueOfFile(long number) {
    var reading = new TrackerReading.Amount(number);
    return ask(
        Names.VRRP.then(13, 1, 4, 1),
        new Tracker(Source.FILE, "level", 1, false, reading, 0, "", 0, false, false));
  }
}
