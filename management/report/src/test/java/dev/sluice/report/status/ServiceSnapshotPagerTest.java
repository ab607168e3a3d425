package dev.sluice.report.status;

import static dev.sluice.director.testing.Blocks.ONE;
import static dev.sluice.director.testing.Blocks.WEB;
import static dev.sluice.director.testing.Blocks.instance;
import static dev.sluice.director.testing.Blocks.key;
import static dev.sluice.director.testing.Blocks.service;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.api.status.StatusReport;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.diagnose.watch.ServiceDiagnostics;
import dev.sluice.director.testing.TestDirector;
import dev.sluice.report.source.CoreExecutor;
import dev.sluice.report.source.ServiceStateSources;
import java.util.List;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;

class ServiceSnapshotPagerTest {
  private static final String MARKS =
      """
      virtual_server fwmark 7 {
        lb_algo wrr
        ip_family inet6
        real_server 2001:db8::1 80 { }
      }
      virtual_server fwmark 7 {
        lb_algo rr
        real_server 10.0.0.1 80 { }
      }
      """;

  private static final CoreExecutor HERE =
      new CoreExecutor() {
        @Override
        public <T> T call(Supplier<T> question) {
          return question.get();
        }
      };

  private static ServiceSnapshotPager of(TestDirector director) {
    var watch = new ServiceDiagnostics(director.view(), _ -> {}, _ -> {}, _ -> {}, _ -> {});
    return new ServiceSnapshotPager(
        new ServiceStateSources(director.view(), () -> null, watch, _ -> List.of(), List::of),
        HERE);
  }

  /** People name both "fwmark 7". */
  @Test
  void aMarkHasAServiceForEachFamily() {
    ServiceSnapshotPager snapshots = of(TestDirector.of(MARKS));
    assertThat(snapshots.state(VirtualServer.Key.ofMark(7, 4)))
        .extracting(StatusReport.Service::scheduler)
        .isEqualTo("rr");
    assertThat(snapshots.state(VirtualServer.Key.ofMark(7, 6)))
        .extracting(StatusReport.Service::scheduler)
        .isEqualTo("wrr");
    assertThat(snapshots.state(VirtualServer.Key.ofMark(8, 4))).isNull();
  }

  @Test
  void aServiceSaysWhyItIsNotForwarded() {
    var director = new TestDirector();
    director.interfaces = List.of(TestDirector.refused("eth0"), TestDirector.attached("eth1"));
    director.configure(instance(100) + service() + service("192.0.2.11", "", ONE));
    assertThat(of(director).state(WEB))
        .extracting(StatusReport.Service::notForwarded)
        .isEqualTo("the forwarding plane is not attached to eth0: another program has the hook");
    assertThat(of(director).state(key("192.0.2.11")))
        .extracting(StatusReport.Service::notForwarded)
        .isNull();
  }
}
