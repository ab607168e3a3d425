package dev.sluice.diagnose.watch;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.config.EmptyConfiguration;
import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.diagnose.symptom.LinkFaultProbe;
import dev.sluice.diagnose.symptom.ServerProbeResult;
import dev.sluice.diagnose.symptom.SymptomServerFacts;
import dev.sluice.director.plan.ServiceNameLookup;
import dev.sluice.lvs.DataPlane;
import dev.sluice.lvs.DataPlane.Handshakes;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.lvs.symptom.Symptom;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.net.InetAddress;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A server of direct routing that forwards packets has served clients, and then lost the VIP. */
class SymptomDetectorTest {
  private static final VirtualServer.Key SERVICE =
      new VirtualServer.Key(InetAddress.ofLiteral("2001:db8::100"), 80, Protocol.TCP);
  private static final RealKey SERVER = new RealKey(InetAddress.ofLiteral("2001:db8::12"), 80);
  private static final ServiceTable TABLE =
      new ServiceTable(
          List.of(
              new ServiceTable.Service(
                  SERVICE,
                  ServiceTable.Scheduling.of("rr"),
                  ServiceTable.Persistence.NONE,
                  ServiceTable.Features.NONE,
                  List.of(new ServiceTable.Real(SERVER, 1, ForwardingMethod.DR)))));

  /** ServerProbeScheduler probes so often. */
  private static final int PROBE_SECONDS = 15;

  private final BlockingQueue<Runnable> core = new LinkedBlockingQueue<>();
  private volatile ServerProbeResult probe = ServerProbeResult.Direct.SILENT;
  private boolean fromCluster;
  private ServiceTable table = TABLE;
  private final SymptomDetector symptoms =
      new SymptomDetector(
          new ServerProbeScheduler(
              core::add, asked -> asked.stream().collect(Collectors.toMap(a -> a, _ -> probe))),
          _ -> SymptomServerFacts.UNKNOWN,
          _ -> Set.of(),
          _ -> false,
          _ -> fromCluster,
          (_, _) -> null,
          _ -> null,
          () -> ServiceNameLookup.of(EmptyConfiguration.get()));
  private Handshakes totals = totals(3, 3);
  private boolean returnsIcmp = true;
  private long second;

  private static Handshakes totals(long opened, long established) {
    return new Handshakes(SERVER, opened, established, 0, 64 * opened, 0, 3, opened - established);
  }

  private void pass(int seconds) throws InterruptedException {
    InvocationHandler answers =
        (_, method, _) ->
            switch (method.getName()) {
              case "changedServices" -> Set.of(SERVICE);
              case "handshakes" -> Map.of(SERVICE, List.of(totals));
              case "isProxying" -> false;
              default -> null;
            };
    var plane =
        (DataPlane)
            Proxy.newProxyInstance(
                DataPlane.class.getClassLoader(), new Class<?>[] {DataPlane.class}, answers);
    for (int i = 0; i < seconds; i++, second++) {
      boolean _ = symptoms.poll(plane, table, TimeUnit.SECONDS.toNanos(second));
      if (returnsIcmp && second % PROBE_SECONDS == 0) {
        Runnable result = core.poll(1, TimeUnit.MINUTES);
        assertThat(result).as("the probe's result").isNotNull();
        result.run();
      }
    }
  }

  @BeforeEach
  void loops() throws InterruptedException {
    var way = new LinkFaultProbe.DirectServer(SERVER.address(), SERVICE.address());
    symptoms.linkResult(new LinkFaultProbe.Result(Map.of(), Set.of(way), List.of()));
    pass(2);
    assertThat(out()).as("out by probes alone").isFalse();
    totals = totals(13, 3);
    pass(4);
    assertThat(out()).isTrue();
    // A client's next SYN moves its half-open entry to another server.
    totals = totals(13, 4);
  }

  @Test
  void itStaysOutUntilItHasTheAddressAgain() throws InterruptedException {
    pass(120);
    assertThat(out()).isTrue();
    assertThat(symptoms.activeSymptoms())
        .singleElement()
        .satisfies(active -> assertThat(active.symptom()).isInstanceOf(Symptom.Returning.class));

    returnsIcmp = false;
    symptoms.linkResult(LinkFaultProbe.Result.NONE);
    pass(1);
    assertThat(out()).isFalse();
  }

  @Test
  void aNodeHasTimeToLearnOfANewService() throws InterruptedException {
    returnsIcmp = false;
    fromCluster = true;
    table = new ServiceTable(TABLE.services());
    pass(1);
    totals = totals(30, 4);
    pass(10);
    assertThat(out()).isFalse();
    assertThat(symptoms.activeSymptoms()).isEmpty();
  }

  @Test
  void itComesBackWhenARuleTakesThePort() throws InterruptedException {
    probe = ServerProbeResult.Direct.ANSWERS;
    pass(PROBE_SECONDS);
    assertThat(out()).isFalse();
  }

  @Test
  void aFirewallThatDropsTheProbeDoesNotKeepItOutForEver() throws InterruptedException {
    pass(300);
    assertThat(out()).isFalse();
  }

  private boolean out() {
    return symptoms.looping().getOrDefault(SERVICE, Set.of()).contains(SERVER);
  }
}
