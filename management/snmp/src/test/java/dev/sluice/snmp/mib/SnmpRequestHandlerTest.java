package dev.sluice.snmp.mib;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.api.ipvs.IpvsTable.Statistics;
import dev.sluice.bfd.BfdSnapshot;
import dev.sluice.config.ConfigEnvironment;
import dev.sluice.config.ConfigLoader;
import dev.sluice.config.model.Configuration;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.lvs.pool.ServicePool;
import dev.sluice.snmp.agentx.AgentxPdu;
import dev.sluice.snmp.agentx.AgentxPdu.Body;
import dev.sluice.snmp.agentx.Oid;
import dev.sluice.snmp.agentx.SnmpValue;
import dev.sluice.snmp.agentx.VarBind;
import dev.sluice.snmp.subject.SnmpDataSource;
import dev.sluice.snmp.subject.SnmpInstanceSetting;
import dev.sluice.vrrp.VrrpSnapshot;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class SnmpRequestHandlerTest {
  private static final Oid ALL = Oid.of("1.3");
  private static final Oid END = Oid.of("1.4");

  /** A daemon of which only the services run. */
  static final class Director implements SnmpDataSource {
    private final Configuration configuration;
    private final List<String> weights = new ArrayList<>();
    private int reads;

    Director(String text) {
      configuration = ConfigLoader.parse("test.conf", text, machine()).configuration();
    }

    /** This machine, with every interface. */
    private static ConfigEnvironment machine() {
      ConfigEnvironment real = ConfigEnvironment.ofThisHost();
      return (ConfigEnvironment)
          Proxy.newProxyInstance(
              ConfigEnvironment.class.getClassLoader(),
              new Class<?>[] {ConfigEnvironment.class},
              (_, method, arguments) ->
                  method.getName().equals("interfaceExists")
                      ? (Object) true
                      : method.invoke(real, arguments));
    }

    @Override
    public DaemonSnapshot snapshot() {
      return new DaemonSnapshot(
          "sluice",
          "director1",
          configuration,
          configuration.global().monitoring().snmp(),
          VrrpSnapshot.empty(),
          BfdSnapshot.empty(),
          List.of(),
          List.of(),
          configuration.virtualServers().stream()
              .map(config -> new Service(config.key(), config, null))
              .toList());
    }

    @Override
    public @Nullable String setWeight(
        VirtualServer.Key service, RealKey real, int weight, boolean tryOnly) {
      if (!tryOnly) {
        weights.add(service + " " + real + " " + weight);
      }
      return null;
    }

    @Override
    public Map<VirtualServer.Key, Map<RealKey, Long>> persistentClients() {
      return Map.of();
    }

    @Override
    public void set(String instance, SnmpInstanceSetting setting) {
      throw new AssertionError("no instance runs");
    }

    @Override
    public Map<VirtualServer.Key, ServiceState> services(List<VirtualServer.Key> which) {
      reads++;
      var states = new HashMap<VirtualServer.Key, ServiceState>();
      for (VirtualServer config : configuration.virtualServers()) {
        if (which.contains(config.key())) {
          var server = new Server(2, 1, Statistics.ZERO, 0);
          int servers = config.realServers().size();
          states.put(
              config.key(),
              new ServiceState(
                  ServicePool.of(config, 0).status(),
                  Statistics.ZERO,
                  server,
                  Collections.nCopies(servers, server)));
        }
      }
      return states;
    }
  }

  private static SnmpRequestHandler answers(Director director) {
    var state = new MibSnapshot(director.snapshot(), new ServicePageCache(director, () -> 1));
    var mibs = EnabledMibs.of(director.configuration.global().monitoring().snmp());
    return new SnmpRequestHandler(mibs.objects(), () -> state);
  }

  private static List<VarBind> ask(SnmpRequestHandler answers, Body question) {
    return Objects.requireNonNull(answers.handle(question)).values();
  }

  /** Every object, by one question after the other. */
  private static List<VarBind> walk(SnmpRequestHandler answers, Oid from, Oid end) {
    var all = new ArrayList<VarBind>();
    Oid at = from;
    while (true) {
      VarBind next =
          ask(answers, new Body.GetNext(List.of(new AgentxPdu.Range(at, false, end)))).getFirst();
      if (next.value() == SnmpValue.None.END_OF_MIB_VIEW) {
        return all;
      }
      all.add(next);
      at = next.name();
    }
  }

  private static final String SITE =
      """
      global_defs {
        router_id lb1
        enable_snmp_vrrp
        enable_snmp_checker
        enable_snmp_rfc
      }
      static_routes {
        10.1.0.0/16 nexthop via 10.0.0.1 weight 2 nexthop via 10.0.0.2
        10.2.0.0/16 via 10.0.0.3 mtu lock 1400
      }
      vrrp_instance one {
        interface eth0
        virtual_router_id 51
        priority 120
        virtual_ipaddress {
          10.0.0.100/24
          10.0.0.20/24
        }
      }
      virtual_server 10.0.0.100 80 {
        lb_algo wrr
        lb_kind DR
        protocol TCP
        snmp_name web
        sorry_server 10.0.0.9 80
        real_server 10.0.0.11 80 {
          weight 3
        }
        real_server 10.0.0.12 80 {
          snmp_name second
        }
      }
      virtual_server 10.0.0.100 25 {
        lb_kind NAT
        protocol TCP
        real_server 10.0.0.13 25 {
        }
      }
      """;

  @Test
  void aWalkMeetsEachObjectOnceInOrder() {
    SnmpRequestHandler answers = answers(new Director(SITE));
    List<VarBind> all = walk(answers, ALL, END);
    assertThat(all).hasSizeGreaterThan(300);
    assertThat(all).extracting(VarBind::name).isSorted().doesNotHaveDuplicates();
    for (VarBind one : all) {
      assertThat(ask(answers, new Body.Get(List.of(one.name())))).containsExactly(one);
    }
  }

  @Test
  void manyAtOnceAreTheSame() {
    SnmpRequestHandler answers = answers(new Director(SITE));
    List<VarBind> all = walk(answers, ALL, END);
    var ranges =
        List.of(new AgentxPdu.Range(ALL, false, END), new AgentxPdu.Range(ALL, false, END));
    List<VarBind> many = ask(answers, new Body.GetBulk(1, 40, ranges));
    assertThat(many.getFirst()).isEqualTo(all.getFirst());
    assertThat(many.subList(1, many.size())).isEqualTo(all.subList(0, 40));
  }

  @Test
  void realServersAreNumberedWithinTheirService() {
    SnmpRequestHandler answers = answers(new Director(SITE));
    Oid ports = Oid.of("1.3.6.1.4.1.9586.100.5.3.4.1.5");
    assertThat(walk(answers, ports, ports.append(99)))
        .containsExactly(
            new VarBind(ports.append(1, 1), new SnmpValue.Gauge(80)),
            new VarBind(ports.append(1, 2), new SnmpValue.Gauge(80)),
            new VarBind(ports.append(1, 3), new SnmpValue.Gauge(80)),
            new VarBind(ports.append(2, 1), new SnmpValue.Gauge(25)));
    Oid names = Oid.of("1.3.6.1.4.1.9586.100.5.3.4.1.55");
    assertThat(walk(answers, names, names.append(99)))
        .as("the only server with a name")
        .containsExactly(new VarBind(names.append(1, 3), SnmpValue.text("second")));
  }

  @Test
  void whatIsNotThereSaysWhy() {
    SnmpRequestHandler answers = answers(new Director(SITE));
    Oid instances = Oid.of("1.3.6.1.4.1.9586.100.5.2.3.1");
    List<Oid> names =
        List.of(instances.append(2, 1), instances.append(2, 9), instances.append(99, 1));
    assertThat(ask(answers, new Body.Get(names)))
        .extracting(VarBind::value)
        .containsExactly(
            SnmpValue.text("one"), SnmpValue.None.NO_SUCH_INSTANCE, SnmpValue.None.NO_SUCH_OBJECT);
  }

  @Test
  void aRangeEndsBeforeItsEnd() {
    SnmpRequestHandler answers = answers(new Director(SITE));
    Oid first = Oid.of("1.3.6.1.4.1.9586.100.5.1.1.0");
    assertThat(ask(answers, new Body.GetNext(List.of(new AgentxPdu.Range(first, true, END)))))
        .extracting(VarBind::name)
        .containsExactly(first);
    Oid before = Oid.of("1.3.6.1.4.1.9586.100.5.1");
    assertThat(ask(answers, new Body.GetNext(List.of(new AgentxPdu.Range(before, true, first)))))
        .containsExactly(new VarBind(before, SnmpValue.None.END_OF_MIB_VIEW));
  }

  private static int set(SnmpRequestHandler answers, String name, SnmpValue value) {
    var wanted = new VarBind(Oid.of("1.3.6.1.4.1.9586.100.5." + name), value);
    return Objects.requireNonNull(answers.handle(new Body.TestSet(List.of(wanted)))).error();
  }

  @Test
  void theWeightOfARealServerCanBeSet() {
    var director = new Director(SITE);
    SnmpRequestHandler answers = answers(director);
    String weights = "3.4.1.7.1.";
    assertThat(set(answers, "2.3.1.7.1", new SnmpValue.Int(1))).as("it does not run").isEqualTo(12);
    assertThat(set(answers, "2.3.1.4.1", new SnmpValue.Int(1))).as("a state").isEqualTo(17);
    assertThat(set(answers, weights + 1, new SnmpValue.Int(1))).as("sorry server").isEqualTo(17);
    assertThat(set(answers, weights + 9, new SnmpValue.Int(1))).as("no server").isEqualTo(11);
    assertThat(set(answers, weights + 2, SnmpValue.text("1"))).as("a text").isEqualTo(7);
    assertThat(set(answers, weights + 2, new SnmpValue.Int(-1))).as("too small").isEqualTo(10);
    assertThat(set(answers, weights + 2, new SnmpValue.Int(5))).isZero();
    assertThat(director.weights).as("only tried").isEmpty();
    assertThat(answers.handle(new Body.CommitSet())).isEqualTo(Body.Response.of(0, 0));
    assertThat(answers.handle(new Body.UndoSet())).isEqualTo(Body.Response.of(0, 0));
    assertThat(director.weights)
        .containsExactly("10.0.0.100:80/tcp 10.0.0.11:80 5", "10.0.0.100:80/tcp 10.0.0.11:80 3");
  }

  @Test
  void manyAtOnceHaveALimit() {
    var ranges = Collections.nCopies(500, new AgentxPdu.Range(ALL, false, END));
    assertThat(ask(answers(new Director(SITE)), new Body.GetBulk(0, 65_535, ranges))).hasSize(1000);
  }

  @Test
  void onlyCountersAreAsOldAsTheirInterval() {
    var director = new Director(SITE);
    var nanos = new AtomicLong();
    var state = new MibSnapshot(director.snapshot(), new ServicePageCache(director, nanos::get));
    var mibs = EnabledMibs.of(director.configuration.global().monitoring().snmp());
    var answers = new SnmpRequestHandler(mibs.objects(), () -> state);
    Oid check = Oid.of("1.3.6.1.4.1.9586.100.5.3");
    Oid connections = check.append(3, 1, 27, 1);
    Oid quorum = check.append(3, 1, 23, 1);
    Oid alive = check.append(4, 1, 6, 1, 2);
    var reads = new ArrayList<Integer>();
    for (Oid name : List.of(connections, connections, quorum, alive)) {
      List<VarBind> _ = ask(answers, new Body.Get(List.of(name)));
      reads.add(director.reads);
      nanos.addAndGet(2_000_000_000L);
    }
    assertThat(reads).containsExactly(1, 1, 2, 3);
  }

  /** The core thread has other work: it is asked for hundreds of servers at a time. */
  @Test
  void aColumnOfManyServersTakesFewReadings() {
    var text = new StringBuilder("global_defs {\n enable_snmp_checker\n}\n");
    for (int i = 0; i < 2000; i++) {
      text.append(
          """
          virtual_server 10.1.%d.%d 80 {
            lb_kind DR
            protocol TCP
            real_server 10.2.0.1 80 {
            }
            real_server 10.2.0.2 80 {
            }
          }
          """
              .formatted(i / 250, i % 250));
    }
    var director = new Director(text.toString());
    SnmpRequestHandler answers = answers(director);
    Oid active = Oid.of("1.3.6.1.4.1.9586.100.5.3.4.1.15");
    assertThat(walk(answers, active, active.append(99_999)))
        .hasSize(4000)
        .allMatch(one -> one.value().equals(new SnmpValue.Gauge(2)));
    assertThat(director.reads).isLessThan(20);
    Oid limits = Oid.of("1.3.6.1.4.1.9586.100.5.3.4.1.8");
    int before = director.reads;
    assertThat(walk(answers, limits, limits.append(99_999))).isEmpty();
    assertThat(director.reads).as("what the file says needs nobody").isEqualTo(before);
  }
}
