package dev.sluice.bench.takeover;

import dev.sluice.bench.rig.SyntheticClients;
import dev.sluice.lab.EcmpTestNetwork;
import dev.sluice.lab.Lab;
import dev.sluice.lab.LabDirector;
import dev.sluice.lab.LabHost;
import dev.sluice.lab.LabProcess;
import dev.sluice.lab.TwoSiteNetwork;
import dev.sluice.lab.TwoSiteNetwork.SiteNetwork;
import dev.sluice.lab.VirtualSwitch;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import java.util.function.IntFunction;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A running {@link FaultSetup}. It describes the pair's {@link Network} and the {@link
 * TwoSiteNetwork} in the same terms, so that each {@link Fault} is written once for both.
 *
 * @param edge the router through which all clients come
 * @param directors the master or n1 first, and then its peer in the same site
 * @param monitors an {@code ip monitor address} for each director
 * @param pair null for two sites
 * @param isClusterReady whether the directors are in sync, and have the roles of their start
 */
record FaultLab(
    Lab lab,
    FaultSetup setup,
    String vip,
    TrafficLoop loop,
    LabHost edge,
    List<Director> directors,
    List<RealServer> servers,
    List<LabProcess> monitors,
    @Nullable PairController pair,
    BooleanSupplier isClusterReady) {

  private static final Family FAMILY = Family.IPV4;
  private static final int BFD_MILLIS = 300;

  /** A host's device with its switch. */
  record Link(VirtualSwitch segment, LabHost host, String device) {
    String port() {
      return segment.port(host, device);
    }
  }

  /**
   * A director, and what it is connected to. Some of its three links may be the same.
   *
   * @param addresses its own addresses on the links to the clients and to the servers
   * @param servers the servers of its own site
   */
  record Director(
      LabDirector daemon,
      List<String> addresses,
      Link toClients,
      Link toServers,
      Link toPeers,
      Link gateway,
      List<Link> servers) {
    List<Link> forwardingLinks() {
      return Stream.of(toClients, toServers).distinct().toList();
    }

    String name() {
      return daemon.host().name();
    }
  }

  /** A server's program, and the link on which it gets its clients. */
  record RealServer(Server program, Link link, int port) {
    void start() {
      program.serve(Network.bind(link.host(), List.of(port), List.of()));
    }
  }

  /**
   * Builds a set-up in a lab, and starts its daemons.
   *
   * @param launcher null for keepalived with HAProxy, which only a pair can run
   * @param peer the launcher of the second director, if it runs another build
   */
  static FaultLab start(Lab lab, FaultSetup setup, @Nullable Path launcher, @Nullable Path peer) {
    FaultLab started =
        setup.isPair() || launcher == null
            ? startPair(lab, setup, launcher, peer)
            : startSites(lab, setup, launcher, peer);
    // Replies to forged addresses vanish without an ICMP error, as they do on the Internet.
    started.edge.ip("route", "add", "blackhole", SyntheticClients.NETWORK);
    return started;
  }

  private static FaultLab startPair(
      Lab lab, FaultSetup setup, @Nullable Path launcher, @Nullable Path peer) {
    var network = new Network(lab, List.of(FAMILY));
    if (!setup.isNat()) {
      network.hideOnServers(FAMILY, FAMILY.vip());
    }
    TrafficLoop loop = network.connectClients();
    PairController pair = pair(network, setup, launcher, peer);
    VirtualSwitch serverSide = setup.isNat() ? network.back : network.front;
    String serverDevice = setup.isNat() ? "eth1" : "eth0";
    List<Link> servers =
        network.servers.stream().map(host -> new Link(serverSide, host, serverDevice)).toList();
    VirtualSwitch cable = setup.hasCable() ? lab.segment("cable") : null;
    List<Director> directors = new ArrayList<>();
    for (LabDirector daemon : List.of(pair.master, pair.backup)) {
      LabHost host = daemon.host();
      int number = 11 + directors.size();
      var front = new Link(network.front, host, "eth0");
      Link toPeers = front;
      if (cable != null) {
        cable.join(host, "eth2", FAMILY.withLength(Configurations.CABLE + number));
        toPeers = new Link(cable, host, "eth2");
      }
      directors.add(
          new Director(
              daemon,
              List.of(FAMILY.front + number, FAMILY.back + number),
              front,
              new Link(serverSide, host, serverDevice),
              toPeers,
              new Link(network.front, network.router, "eth0"),
              servers));
    }
    List<RealServer> programs = serve(loop, servers, setup);
    List<LabProcess> monitors = monitor(network.directors);
    pair.start();
    return new FaultLab(
        lab,
        setup,
        FAMILY.vip(),
        loop,
        network.router,
        directors,
        programs,
        monitors,
        pair,
        pair::isReady);
  }

  private static PairController pair(
      Network network, FaultSetup setup, @Nullable Path launcher, @Nullable Path peer) {
    if (launcher == null) {
      return PairController.ofHaproxy(network, setup.column(), setup.hasCable());
    }
    List<MatrixColumn> columns = List.of(setup.column());
    return PairController.ofSluice(
        network,
        launcher,
        peer == null ? launcher : peer,
        (key, weight) ->
            Configurations.sluice(network.families, columns, key, weight, setup.hasCable()));
  }

  private static FaultLab startSites(
      Lab lab, FaultSetup setup, Path launcher, @Nullable Path peer) {
    lab.enableFairShare();
    var sites = new TwoSiteNetwork(lab, launcher, BFD_MILLIS);
    LabHost clients = sites.client();
    clients.ip("route", "add", "local", FAMILY.clients, "dev", "lo");
    sites.edge().ip("route", "add", FAMILY.clients, "via", clients.addresses("eth0").getFirst());
    var loop = new TrafficLoop(() -> Network.enter(clients));
    lab.onClose("the clients and servers", loop::close);
    List<RealServer> programs =
        serve(loop, sites.both().stream().flatMap(site -> servers(site).stream()).toList(), setup);
    List<LabProcess> monitors =
        monitor(sites.both().stream().flatMap(site -> site.directors().stream()).toList());
    List<LabDirector> daemons =
        sites.start(
            TwoSiteNetwork.ANYCAST,
            peer == null ? Map.of() : Map.of(sites.north().directors().getLast(), peer));
    List<Director> directors = new ArrayList<>();
    for (SiteNetwork site : sites.both()) {
      for (LabHost host : site.directors()) {
        var link = new Link(site.segment(), host, "eth0");
        directors.add(
            new Director(
                daemons.get(directors.size()),
                List.of(site.address(11 + site.directors().indexOf(host))),
                link,
                link,
                link,
                new Link(site.segment(), site.router(), "eth1"),
                servers(site)));
      }
    }
    return new FaultLab(
        lab,
        setup,
        EcmpTestNetwork.VIP,
        loop,
        sites.edge(),
        directors,
        programs,
        monitors,
        null,
        () ->
            sites.allDirectorsGetClients()
                && daemons.stream().allMatch(d -> TwoSiteNetwork.isInSync(d, daemons.size() - 1)));
  }

  private static List<Link> servers(SiteNetwork site) {
    return site.servers().stream().map(host -> new Link(site.segment(), host, "eth0")).toList();
  }

  private static List<RealServer> serve(TrafficLoop loop, List<Link> links, FaultSetup setup) {
    List<RealServer> servers = new ArrayList<>();
    for (Link link : links) {
      servers.add(
          new RealServer(new Server(loop, servers.size() + 1), link, setup.column().port()));
      servers.getLast().start();
    }
    return servers;
  }

  private static List<LabProcess> monitor(List<LabHost> directors) {
    return directors.stream()
        .map(host -> host.start("addresses", List.of("ip", "-4", "-o", "monitor", "address")))
        .toList();
  }

  List<Director> first() {
    return directors.subList(0, 1);
  }

  List<Director> firstSite() {
    return directors.subList(0, 2);
  }

  int port() {
    return setup.column().port();
  }

  private boolean runsSluice() {
    return directors.getFirst().daemon().programName().equals("sluice");
  }

  /** The service, for clients with these addresses. */
  List<ColumnLoad.Service> service(IntFunction<InetAddress> clients) {
    MatrixColumn column = runsSluice() ? setup.column() : MatrixColumn.HAPROXY;
    var address = new InetSocketAddress(InetAddress.ofLiteral(vip), port());
    return List.of(new ColumnLoad.Service(column, address, clients));
  }

  /** Whether the cluster is ready, and each director of sluice sees all servers up. */
  boolean isReady() {
    return isClusterReady.getAsBoolean()
        && (!runsSluice()
            || directors.stream()
                .flatMap(each -> each.daemon().query("status").get("services").items().stream())
                .flatMap(service -> service.get("reals").items().stream())
                .allMatch(real -> real.get("state").text().equals("up")));
  }

  VipMoves moves() {
    return VipMoves.of(vip, monitors.stream().map(LabProcess::log).toList());
  }

  /** Names the directors that have the VIP, with the route class of each announcement. */
  String describe(VipMoves moves) {
    List<String> holders = new ArrayList<>();
    for (int i = 0; i < directors.size(); i++) {
      for (String device : moves.devices().get(i)) {
        holders.add(
            directors.get(i).name() + (setup.isPair() ? "" : device.replace("sluice-", " ")));
      }
    }
    return holders.isEmpty() ? "nobody" : String.join(", ", holders);
  }
}
