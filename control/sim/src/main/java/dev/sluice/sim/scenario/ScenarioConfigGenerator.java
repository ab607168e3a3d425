package dev.sluice.sim.scenario;

import dev.sluice.config.ConfigEnvironment;
import dev.sluice.config.ConfigLoader;
import dev.sluice.config.LoadResult;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.linux.Addresses;
import dev.sluice.sim.cluster.ConfigurationWithPlan;
import dev.sluice.sim.cluster.HostSpec;
import dev.sluice.sim.scenario.ClusterLayout.Option;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Generates the configuration file of each simulated director from a scenario's {@link
 * ClusterLayout}, and parses it with the real parser. Some faults are reloads of a changed file, so
 * the text also depends on the faults that are active at a given time.
 *
 * <p>Parsed configurations are cached. The class is thread-safe, so that parallel runs can share
 * one instance.
 */
public final class ScenarioConfigGenerator {
  /** The default value of {@code sync_wait}. */
  public static final long SYNC_WAIT = 10 * SimulationTime.SECOND;

  /** The interface for VRRP and for the clients' packets. */
  public static final String DEVICE = "eth0";

  /** The interface that the VRRP instances track. */
  public static final String TRACKED = "eth1";

  private static final int MAX_CACHED = 8_192;

  private final Map<File, ConfigurationWithPlan> parsed = new ConcurrentHashMap<>();

  /** Creates an empty cache. */
  public ScenarioConfigGenerator() {}

  /**
   * Everything that determines the text of a file, which makes it the key of the cache. {@code
   * without} is the index of a server that is left out, or -1.
   */
  private record File(
      ClusterLayout layout,
      int director,
      boolean renamed,
      int without,
      boolean added,
      boolean raised,
      boolean shares,
      boolean cluster,
      boolean floats,
      boolean routes) {}

  /** Returns the hosts as they are at the beginning of a scenario. */
  public List<HostSpec> hosts(FaultScenario scenario) {
    ClusterLayout layout = scenario.layout();
    if (layout.given() != null) {
      return layout.given().hosts();
    }
    List<HostSpec> specs = new ArrayList<>();
    for (int i = 0; i < layout.directors(); i++) {
      var port = new HostSpec.Port("lan", layout.address(i));
      specs.add(
          new HostSpec(
              ClusterLayout.name(i),
              of(scenario, i, -1),
              List.of(port.source()),
              List.of(DEVICE, TRACKED),
              _ -> port));
    }
    return specs;
  }

  /**
   * Returns a director's configuration with the changes of all reload faults that are active at
   * {@code now}.
   */
  public ConfigurationWithPlan of(FaultScenario scenario, int director, long now) {
    int without = -1;
    for (Fault fault : scenario.faults()) {
      if (fault.is(Fault.Kind.SERVER_REMOVED, director) && fault.overlaps(now, now)) {
        without = fault.detail();
      }
    }
    var file =
        new File(
            scenario.layout(),
            director,
            scenario.any(now, now, fault -> fault.is(Fault.Kind.RENAME, director)),
            without,
            scenario.any(now, now, fault -> fault.is(Fault.Kind.SERVICE_ADDED, director)),
            scenario.any(now, now, fault -> fault.is(Fault.Kind.PRIORITY_RAISED, director)),
            scenario.layout().has(Option.SHARE_CHANGES)
                && !scenario.any(now, now, fault -> fault.is(Fault.Kind.SHARING_OFF, director)),
            scenario.layout().has(Option.KUBERNETES)
                && !scenario.any(now, now, fault -> fault.is(Fault.Kind.BLOCK_REMOVED, director)),
            scenario.layout().has(Option.FLOATING_ADDRESS)
                && !scenario.any(now, now, f -> f.is(Fault.Kind.FLOATING_BLOCK_REMOVED, director)),
            scenario.any(now, now, fault -> fault.is(Fault.Kind.ROUTE_CHANGED, director)));
    if (parsed.size() > MAX_CACHED) {
      parsed.clear();
    }
    return parsed.computeIfAbsent(file, ScenarioConfigGenerator::parse);
  }

  /**
   * Returns the Services that the simulated Kubernetes cluster can create, in the order in which
   * they get their addresses.
   */
  public List<VirtualServer> kubernetesServices() {
    String text =
        IntStream.range(200, 220)
            .mapToObj(host ->
                block(
                    "virtual_server 10.1.0." + host + " 80",
                    "lb_algo rr",
                    "lb_kind DR",
                    "protocol TCP",
                    block("real_server 10.1.0.31 80")))
            .collect(Collectors.joining());
    return ConfigLoader.parse("cluster.conf", text, ConfigEnvironment.simulated())
        .configuration()
        .virtualServers();
  }

  private static ConfigurationWithPlan parse(File file) {
    ConfigEnvironment host =
        file.layout.hasClusterBlock()
            ? ConfigEnvironment.ofDirector(ClusterLayout.name(file.director))
            : ConfigEnvironment.simulated();
    LoadResult loaded = ConfigLoader.parse("simulated.conf", text(file), host);
    if (!loaded.losses().isEmpty()) {
      throw new IllegalStateException(file + ": " + loaded.losses());
    }
    return ConfigurationWithPlan.of(loaded.configuration());
  }

  private static String text(File file) {
    ClusterLayout layout = file.layout;
    List<InetAddress> addresses = layout.virtualAddresses();
    var text = new StringBuilder();
    if (layout.usesVrrp()) {
      for (int i = 0; i < addresses.size(); i++) {
        text.append(instance(file, i));
      }
    } else {
      String announced = block("virtual_ipaddress", Addresses.text(addresses.getFirst()));
      text.append(block("announce", announced, "routing_daemon bird", "hold_up 1"));
    }
    if (file.floats) {
      text.append(floating(file));
    }
    if (file.cluster) {
      String carrier = "carried_by " + (layout.usesVrrp() ? name(file, 0) : "announce");
      text.append(
          block(
              "kubernetes",
              "kubeconfig /etc/sluice/kubeconfig",
              carrier,
              "pool all 10.1.0.200-219"));
    }
    if (layout.has(Option.SYNC_GROUP)) {
      text.append(block("vrrp_sync_group both", block("group", name(file, 0), name(file, 1))));
    }
    String site = layout.siteOf(file.director);
    if (!site.isEmpty()) {
      String network =
          "network "
              + Addresses.text(layout.host(site.equals(ClusterLayout.site(0)) ? 1 : 2, 0))
              + (layout.has(Option.IPV6) ? "/32" : "/16");
      String borrowing = layout.has(Option.EAGER_BORROWING) ? "borrow_below 100%" : "";
      String quorum = "quorum " + (layout.has(Option.SITE_QUORUM_OF_TWO) ? 2 : 1);
      text.append(block("site " + site, network, quorum, borrowing));
    }
    if (layout.hasClusterBlock()) {
      String directors =
          IntStream.range(0, layout.directors())
              .mapToObj(i ->
                  "director " + ClusterLayout.name(i) + " " + Addresses.text(layout.address(i)))
              .collect(Collectors.joining("\n"));
      text.append(block("cluster", "key /etc/sluice/sync.key", directors));
    } else if (layout.has(Option.CONNECTION_SYNC)) {
      text.append(
          block(
              "connection_sync",
              "key /etc/sluice/sync.key",
              peers(file, "peer "),
              file.shares ? "share_changes" : ""));
    }
    if (layout.has(Option.SLOPPY_TCP)) {
      text.append(
          block(
              "lvs_settings",
              "sloppy_tcp 1",
              layout.has(Option.SCHEDULE_ICMP) ? "schedule_icmp 1" : ""));
    }
    addresses.forEach(address -> text.append(service(file, address, 80)));
    if (file.added) {
      text.append(service(file, addresses.getLast(), 443));
    }
    if (layout.has(Option.SHARE_CHANGES)) {
      text.append(managed(file));
    }
    return text.toString();
  }

  /**
   * Returns the block of the service {@link ClusterLayout#MANAGED}, to which the shared runtime
   * overrides apply.
   */
  private static String managed(File file) {
    var servers = new StringBuilder();
    for (int i = 0; i < file.layout.servers().size(); i++) {
      if (i != file.without) {
        servers.append(
            block(
                "real_server "
                    + Addresses.text(file.layout.servers().get(i))
                    + " "
                    + ClusterLayout.MANAGED.port()));
      }
    }
    return block(
        "virtual_server "
            + Addresses.text(ClusterLayout.MANAGED.address())
            + " "
            + ClusterLayout.MANAGED.port(),
        "lb_algo wrr",
        file.layout.has(Option.IPV6) ? "lb_kind TUN" : "lb_kind DR",
        "protocol TCP",
        servers.toString());
  }

  private static String floating(File file) {
    return block(
        "floating_address 203.0.113.10",
        "vrrp_instance " + name(file, 0),
        "provider aws_elastic",
        "interval 5",
        "switchover_wait 8");
  }

  /**
   * Returns the name of a VRRP instance. The fault {@code RENAME} exchanges the names of the two
   * instances.
   */
  private static String name(File file, int instance) {
    return (instance == 0) != file.renamed ? "web" : "mail";
  }

  private static String instance(File file, int index) {
    ClusterLayout layout = file.layout;
    boolean reversed = index == 1 && layout.has(Option.CROSSED);
    int rank = reversed ? layout.directors() - 1 - file.director : file.director;
    return block(
        "vrrp_instance " + name(file, index),
        "state BACKUP",
        "interface " + DEVICE,
        "virtual_router_id " + (51 + index),
        "priority "
            + ((file.raised ? 230 : 150) - (layout.has(Option.EQUAL_PRIORITIES) ? 0 : 10 * rank)),
        layout.has(Option.FAST_ADVERTS) ? "version 3\nadvert_int 0.4" : "advert_int 1",
        layout.has(Option.NOPREEMPT) ? "nopreempt" : "",
        layout.has(Option.TRACK_QUORUM) ? "track_quorum" : "",
        layout.has(Option.FAST_FAILOVER) ? "fast_failover on" : "",
        layout.has(Option.VIRTUAL_MAC) ? "use_vmac" : "",
        layout.has(Option.UNICAST) ? block("unicast_peer", peers(file, "")) : "",
        file.routes ? block("virtual_routes", "blackhole 198.51.100.0/24") : "",
        block("track_interface", TRACKED),
        block(
            "virtual_ipaddress",
            Addresses.text(layout.virtualAddresses().get(index))
                + (layout.has(Option.IPV6) ? "/64" : "/24")));
  }

  private static String peers(File file, String keyword) {
    return IntStream.range(0, file.layout.directors())
        .filter(other -> other != file.director)
        .mapToObj(other -> keyword + Addresses.text(file.layout.address(other)))
        .collect(Collectors.joining("\n"));
  }

  private static String service(File file, InetAddress address, int port) {
    ClusterLayout layout = file.layout;
    var servers = new StringBuilder();
    for (int i = 0; i < layout.servers().size(); i++) {
      if (i != file.without) {
        servers.append(
            block(
                "real_server " + Addresses.text(layout.servers().get(i)) + " " + port,
                layout.has(Option.INHIBIT_ON_FAILURE) ? "inhibit_on_failure" : "",
                block(
                    "TCP_CHECK",
                    "connect_timeout 2",
                    layout.has(Option.RETRIES) ? "retry 3\ndelay_before_retry 1" : "retry 0")));
      }
    }
    return block(
        "virtual_server " + Addresses.text(address) + " " + port,
        "lb_algo " + (layout.has(Option.SLOPPY_TCP) ? "maglev" : "rr"),
        "lb_kind " + method(layout),
        "protocol " + layout.protocol().name(),
        "delay_loop 2",
        layout.has(Option.REDISPATCH) ? "redispatch" : "",
        layout.has(Option.HA_SUSPEND) ? "ha_suspend" : "",
        layout.has(Option.HA_SUSPEND) || layout.has(Option.ALPHA) ? "alpha" : "",
        layout.has(Option.PERSISTENCE) ? "persistence_timeout 10" : "",
        layout.has(Option.SHORT_DRAIN_IDLE) ? "drain_idle 4" : "",
        layout.has(Option.QUORUM_OF_TWO) ? "quorum 2" : "",
        layout.has(Option.SORRY_SERVER)
            ? "sorry_server " + Addresses.text(layout.host(1, 29)) + " " + port
            : "",
        servers.toString());
  }

  private static String method(ClusterLayout layout) {
    return switch (layout.kind()) {
      case VRRP -> layout.has(Option.FULL_NAT) ? "FNAT" : layout.has(Option.NAT) ? "NAT" : "DR";
      case ANNOUNCE -> "DR";
      case SITES -> "TUN";
    };
  }

  private static String block(String head, String... lines) {
    return head + " {\n" + String.join("\n", lines) + "\n}\n";
  }
}
