package dev.sluice.daemon;

import static dev.sluice.api.testing.ProblemLifecycle.raised;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.api.problem.ProblemCode;
import dev.sluice.check.CheckId;
import dev.sluice.check.OverdueCheck;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.director.plan.ServiceNameLookup;
import dev.sluice.director.plan.ServicePlan;
import dev.sluice.director.port.DirectorInput;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

class OverdueCheckMonitorTest {
  private static final CheckId ID =
      new CheckId(VirtualServer.Key.ofMark(1, 4), InetAddress.ofLiteral("192.0.2.21"), 80, 0);

  private final List<OverdueCheck> servers = new ArrayList<>();
  private final Map<String, OverdueCheck> programs = new HashMap<>();
  private final List<DirectorInput> posted = new ArrayList<>();
  private final OverdueCheckMonitor monitor =
      new OverdueCheckMonitor(_ -> List.copyOf(servers), _ -> Map.copyOf(programs), posted::add);
  private final ServiceNameLookup names = new ServiceNameLookup(ServicePlan.empty());

  @Test
  void aProgramWhoseCheckDoesNotRunIsAProblemAndGoesToTheDirector() {
    programs.put("nginx", new OverdueCheck(ID, "TCP_CHECK", OverdueCheck.Cause.NOT_RUNNING));
    monitor.tick(0);
    assertThat(monitor.problems(names)).as("after a pause of the process").isEmpty();
    monitor.tick(1);
    var problem = raised(ProblemCode.CHECK_OVERDUE, () -> monitor.problems(names));

    programs.clear();
    monitor.tick(2);
    problem.assertEnded();
    assertThat(posted)
        .containsExactly(
            new DirectorInput.ChecksNotRunning(Set.of(), Set.of("nginx")),
            DirectorInput.ChecksNotRunning.NONE);
  }

  @Test
  void checksThatWaitForADiskOrForEachOtherAreAProblemButMoveNoAddress() {
    servers.add(new OverdueCheck(ID, "FILE_CHECK", OverdueCheck.Cause.DISK));
    servers.add(new OverdueCheck(ID, "TCP_CHECK", OverdueCheck.Cause.QUEUED));
    monitor.tick(0);
    monitor.tick(1);
    assertThat(monitor.problems(names))
        .singleElement()
        .asString()
        .contains("192.0.2.21:80", "FILE_CHECK");
    assertThat(posted).isEmpty();
  }
}
