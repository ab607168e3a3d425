package dev.sluice.vrrp.driver;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.linux.testing.TestNet;
import dev.sluice.vrrp.DesiredVrrpConfig;
import dev.sluice.vrrp.VrrpCounter;
import dev.sluice.vrrp.VrrpEvent;
import dev.sluice.vrrp.VrrpListener;
import dev.sluice.vrrp.VrrpSnapshot;
import dev.sluice.vrrp.VrrpState;
import dev.sluice.vrrp.VrrpStatus;
import dev.sluice.vrrp.VrrpTakeoverHolds;
import dev.sluice.vrrp.driver.TestRouter.Conf;
import dev.sluice.vrrp.machine.TrackerReading;
import java.net.InetAddress;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Predicate;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Holds in, status and contests out. */
@Tag("netns")
class StatusNetnsTest {
  private static final VrrpTakeoverHolds BARRED =
      new VrrpTakeoverHolds(
          new TrackerReading.Up(),
          "",
          Duration.ZERO,
          Map.of(InetAddress.ofLiteral("10.77.0.100"), "table refused"));

  /** Records each call with the driver's state at that moment. */
  private static final class Recorder implements VrrpListener {
    final VrrpDriver driver;
    final List<VrrpStatus> statuses = new CopyOnWriteArrayList<>();
    final List<VrrpSnapshot.Instance> whenContested = new CopyOnWriteArrayList<>();
    final List<Boolean> addedWhenMaster = new CopyOnWriteArrayList<>();
    private boolean added;

    Recorder(String namespace) {
      driver = TestNet.in(namespace, () -> VrrpDriver.start(this));
    }

    @Override
    public void on(VrrpEvent event) {
      added |= event instanceof VrrpEvent.AddressAdded one && one.instance().equals("VI_1");
    }

    @Override
    public void onStatusChanged(VrrpStatus status) {
      if (!status.instances().isEmpty() && first(status).state() == VrrpState.MASTER) {
        addedWhenMaster.add(added);
      }
      statuses.add(status);
    }

    @Override
    public void onDualMaster(long contests) {
      whenContested.add(driver.snapshot().instances().getFirst());
    }

    VrrpStatus await(String what, Predicate<VrrpStatus> test) {
      TestNet.await(what, () -> statuses.stream().anyMatch(test), () -> statuses);
      return statuses.stream().filter(test).findFirst().orElseThrow();
    }
  }

  private static VrrpStatus.Instance first(VrrpStatus status) {
    return status.instances().getFirst();
  }

  private static DesiredVrrpConfig desired(String name) {
    // With fast adverts, a pause of the JVM would count as a contest of this one.
    Conf other = Conf.of(100).name("other").version(2).vrid(52).vips("10.77.0.101");
    return new DesiredVrrpConfig(
        List.of(Conf.of(150).name(name).version(2).build(), other.build()),
        List.of(),
        List.of(),
        Duration.ZERO);
  }

  @Test
  void standbySurvivesAReloadThatRestartsTheInstance() {
    try (TestNet net = new TestNet();
        TestRouter master = new TestRouter(net.host(2))) {
      Recorder heard = new Recorder(net.host(1));
      try (VrrpDriver driver = heard.driver) {
        master.apply(Conf.of(200).version(2)).await(VrrpState.MASTER);
        TestRouter.submit(driver, desired("VI_1")).join();
        driver.enterStandby("VI_1").join();
        var anew = Conf.of(150).name("VI_1").version(2).vrid(53).vips("10.77.0.102").build();
        TestRouter.submit(
                driver, new DesiredVrrpConfig(List.of(anew), List.of(), List.of(), Duration.ZERO))
            .join();
        driver.setRevision(1);
        assertThat(first(heard.await("revision 1", s -> s.revision() == 1)).standbySince())
            .isNotNull();
      }
    }
  }

  @Test
  void anIneligibleRouterFollowsThenPreemptsThenStepsDown() {
    try (TestNet net = new TestNet();
        TestRouter lower = new TestRouter(net.host(2))) {
      Recorder heard = new Recorder(net.host(1));
      try (VrrpDriver driver = heard.driver) {
        lower.apply(Conf.of(100).version(2)).await(VrrpState.MASTER);
        driver.setHolds(BARRED);
        TestRouter.submit(driver, desired("VI_1")).join();
        driver.setRevision(1);
        assertThat(first(heard.await("revision 1", s -> s.revision() == 1)).state())
            .isEqualTo(VrrpState.BACKUP);
        TestNet.await(
            "more adverts than a preemption takes",
            () -> driver.snapshot().instances().stream().anyMatch(i -> i.adverts().received() > 5),
            () -> heard.statuses);
        // A stall of the VRRP thread postpones this takeover, but not the adverts.
        heard.await("the other instance", s -> s.instances().getLast().masterTerms() == 1);
        VrrpStatus following = heard.statuses.getLast();
        assertThat(first(following).masterTerms()).isZero();
        assertThat(first(following).master()).isEqualTo(InetAddress.ofLiteral("10.77.0.2"));

        driver.setHolds(VrrpTakeoverHolds.NONE);
        VrrpStatus master = heard.await("MASTER", s -> first(s).masterTerms() == 1);
        assertThat(master.dualMasterCount()).isOne();
        assertThat(master.revision()).isOne();
        assertThat(master.instances().getLast()).isSameAs(following.instances().getLast());
        assertThat(heard.addedWhenMaster).containsOnly(true);
        assertThat(heard.whenContested.getFirst().counters())
            .containsEntry(VrrpCounter.ADVERT_SENT, 0L)
            .containsEntry(VrrpCounter.ARP_SENT, 0L);

        lower.await(VrrpState.BACKUP);
        driver.setHolds(BARRED);
        TestRouter.submit(driver, desired("renamed")).join();
        driver.stepDown("VI_1");
        driver.stepDown("renamed");
        driver.setRevision(2);
        heard.await("the offer", s -> first(s).resigning());
        VrrpStatus left =
            heard.await("BACKUP", s -> s.revision() == 2 && first(s).state() == VrrpState.BACKUP);
        assertThat(first(left).name()).isEqualTo("renamed");
        assertThat(first(left).masterTerms()).isOne();
        assertThat(first(left).standbySince()).isNull();
      }
      assertThat(heard.statuses.getLast().instances()).isEmpty();
    }
  }
}
