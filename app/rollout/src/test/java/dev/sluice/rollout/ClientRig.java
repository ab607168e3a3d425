package dev.sluice.rollout;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.api.loss.ServiceImpact;
import dev.sluice.api.rollout.Inspection;
import dev.sluice.api.rollout.Member;
import dev.sluice.api.rollout.RolloutAnswer;
import dev.sluice.config.ConfigEnvironment;
import dev.sluice.config.ConfigLoader;
import dev.sluice.config.Diagnostic;
import dev.sluice.config.LoadResult;
import dev.sluice.config.model.service.RealServer;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.daemon.reload.CandidateConfigInspector;
import dev.sluice.daemon.reload.ClientLossForecast;
import dev.sluice.daemon.reload.PlanDifference;
import dev.sluice.daemon.reload.RecentClients;
import dev.sluice.daemon.reload.ReplacedFiles;
import dev.sluice.daemon.reload.ServiceImpactAnalyzer;
import dev.sluice.director.plan.ServicePlan;
import dev.sluice.lvs.DataPlane.Connection;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.rollout.FakeClients.Group;
import dev.sluice.rollout.FakeClients.Outcome;
import dev.sluice.rollout.FakeClients.Rate;
import java.net.InetAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.IntFunction;
import java.util.stream.IntStream;

/**
 * Three sites of two directors, with real configuration files and simulated clients. The site
 * "idle" comes first and has no clients; "busy" and "last" have the same ones.
 */
abstract class ClientRig extends RolloutRig {
  static final String WEB = "192.0.2.10:80/tcp";
  static final String DNS = "192.0.2.11:53/udp";
  static final String API = "192.0.2.11:443/tcp";
  static final String WEB6 = "[2001:db8::10]:80/tcp";
  static final String MARK = "fwmark 7";
  static final Rate STEADY = (_, _) -> 10;

  static final String FILE =
      """
      vrrp_instance four {
        interface eth0
        virtual_router_id 1
        priority 100
        virtual_ipaddress {
          192.0.2.10/24
          192.0.2.11/24
          192.0.2.12/24
        }
      }
      vrrp_instance six {
        interface eth0
        virtual_router_id 2
        virtual_ipaddress {
          fe80::10/64
          2001:db8::10/64
        }
      }
      virtual_server 192.0.2.10 80 {
        name web
        lb_algo wlc
        lb_kind DR
        protocol TCP
        real_server 192.0.2.21 80 {
          weight 2
        }
        real_server 192.0.2.22 80 {
          weight 2
        }
      }
      virtual_server 192.0.2.11 53 {
        name dns
        lb_algo wrr
        lb_kind NAT
        protocol UDP
        real_server 10.0.0.31 53 {
        }
      }
      virtual_server 192.0.2.11 443 {
        name api
        lb_algo wrr
        lb_kind FNAT
        protocol TCP
        real_server 10.0.0.41 8443 {
        }
      }
      virtual_server 2001:db8::10 80 {
        name web6
        lb_algo wrr
        lb_kind DR
        protocol TCP
        real_server 2001:db8::21 80 {
        }
      }
      virtual_server fwmark 7 {
        match destination 192.0.2.12 port 21
        lb_algo wrr
        lb_kind DR
        real_server 192.0.2.51 {
        }
      }
      """;

  static final List<Member> SIX =
      IntStream.rangeClosed(1, 6).mapToObj(i -> new Member("lb" + i, "192.0.2." + i)).toList();

  private static final Map<String, LoadResult> LOADED = new HashMap<>();

  /** The seconds since each site's master has got the new file. */
  private final int[] onTrial = new int[3];

  /** The connection table of the sites with clients. While it is empty, only the trial decides. */
  List<Connection> table = List.of();

  /** The director that gets the clients of the site "busy". */
  int busyDirector = 3;

  /** {@link #FILE} with each text replaced by the one after it. */
  static String edited(String... pairs) {
    String text = FILE;
    for (int i = 0; i < pairs.length; i += 2) {
      assertThat(text).contains(pairs[i]);
      text = text.replace(pairs[i], pairs[i + 1]);
    }
    return text;
  }

  /** {@link #FILE} with one more line in the service of this name. */
  static String adding(String service, String line) {
    return edited("name " + service + "\n", "name " + service + "\n" + line + "\n");
  }

  /** {@link #FILE} without the service that has this selector. */
  static String without(String selector) {
    int start = FILE.indexOf("virtual_server " + selector + " {");
    return FILE.substring(0, start) + FILE.substring(FILE.indexOf("\n}\n", start) + 3);
  }

  static Group steady(String service, Outcome after) {
    return new Group(service, STEADY, Outcome.SERVED, after);
  }

  static ServicePlan plan(String text) {
    return plan(load(Map.of("", text)));
  }

  private static ServicePlan plan(LoadResult file) {
    return ServicePlan.of(file.configuration(), true, true);
  }

  private static List<ServiceImpact> impacts(
      LoadResult before, LoadResult next, List<Connection> table) {
    var plans = new PlanDifference(plan(before), plan(next));
    return ClientLossForecast.addTo(
        ServiceImpactAnalyzer.find(plans, next.duplicatedSince(before)),
        plans,
        new RecentClients(table));
  }

  static Inspection inspection(String before, String next, List<Connection> table) {
    return CandidateConfigInspector.inspect(
        load(Map.of("", before)),
        load(Map.of("", next)),
        new PlanDifference(plan(before), plan(next)),
        ReplacedFiles.NONE,
        new RecentClients(table),
        Path.of("/etc/sluice/sluice.conf"));
  }

  /** Entries of a service of {@link #FILE}. The function gives the client of each entry. */
  static List<Connection> entries(
      String service, int count, String state, IntFunction<String> client) {
    VirtualServer pool =
        plan(FILE).pools().values().stream()
            .filter(each -> each.key().toString().equals(service))
            .findFirst()
            .orElseThrow();
    RealServer real = pool.realServers().getFirst();
    return IntStream.range(0, count)
        .mapToObj(i ->
            new Connection(
                pool.key(),
                InetAddress.ofLiteral(client.apply(i)),
                1024 + i,
                new RealKey(real.address(), real.port()),
                state,
                60,
                null))
        .toList();
  }

  private static LoadResult load(Map<String, String> files) {
    return LOADED.computeIfAbsent(
        files.get(""),
        text -> {
          LoadResult loaded = ConfigLoader.parse("x", text, ConfigEnvironment.ofDirector("a"));
          assertThat(loaded.diagnostics())
              .filteredOn(d -> d.severity() == Diagnostic.Severity.ERROR)
              .isEmpty();
          return loaded;
        });
  }

  /** Starts the directors with {@link #FILE}, and lets these clients come for over a minute. */
  void start(long seed, List<Group> groups) {
    ticker = new FakeTicker();
    machines.clear();
    changes.clear();
    printed.clear();
    sites = new HashMap<>();
    var clients = SIX.stream().map(m -> new FakeClients(seed * 31 + m.name().hashCode())).toList();
    for (int i = 0; i < SIX.size(); i++) {
      FakeMachine machine = machine(SIX.get(i), Map.of("", FILE));
      machines.add(machine);
      sites.put(machine.member.name(), List.of("idle", "busy", "last").get(i / 2));
      machine.disk.put(FakeMachine.KEY, "secret");
      machine.master = i % 2 == 0;
      machine.members = SIX;
      machine.sites = sites;
      machine.traffic = clients.get(i)::report;
      boolean hasClients = i >= 2;
      machine.impacts =
          next -> impacts(load(machine.active), load(next), hasClients ? table : List.of());
      machine.inspections =
          next -> inspection(machine.active.get(""), next.get(""), hasClients ? table : List.of());
    }
    onTrial[1] = 0;
    onTrial[2] = 0;
    ticker.eachSecond =
        () -> {
          for (int site = 1; site <= 2; site++) {
            int director = site == 1 ? busyDirector : 5;
            boolean changed = !lb(director).active.get("").equals(FILE);
            onTrial[site] += changed ? 1 : 0;
            for (Group group : groups) {
              clients
                  .get(director - 1)
                  .arrive(group, ticker.now().getEpochSecond(), changed ? onTrial[site] : 0);
            }
          }
          clients.forEach(FakeClients::endSecond);
        };
    IntStream.range(0, 130 + (int) (seed % 20)).forEach(_ -> ticker.sleep());
  }

  RolloutAnswer apply(String text) {
    return run(goal(Map.of("", text)), SIX);
  }

  /** How long a change takes from now on. */
  Duration time(Runnable change) {
    var begun = ticker.now();
    change.run();
    return Duration.between(begun, ticker.now());
  }
}
