package dev.sluice.bench.takeover;

import java.util.List;
import java.util.function.Consumer;
import java.util.function.Predicate;

/**
 * A row of the benchmark {@code faults}.
 *
 * @param name its word for {@code --only}
 * @param fits the set-ups that have this row
 * @param inject its steps, each of which knows its repair
 */
record Fault(String name, String title, Predicate<FaultSetup> fits, Consumer<Injections> inject) {
  private static final Predicate<FaultSetup> ALL = Predicate.not(FaultSetup::hasOldPeer);
  private static final Predicate<FaultSetup> SITES = Predicate.isEqual(FaultSetup.SITES);

  /** The only row that does not begin with steady traffic. */
  static final Fault NO_TRAFFIC = new Fault("no-traffic", "no traffic", ALL, _ -> {});

  /** The faults of one director or site, from which the clients must be moved away. */
  static final List<Fault> PARTIAL =
      List.of(
          new Fault(
              "forwarded",
              "the switch drops what it forwards",
              ALL,
              to -> to.dropForwarded(to.lab.first())),
          new Fault(
              "client-vlan",
              "it loses the clients' VLAN",
              ALL,
              to -> to.loseVlan(to.lab.directors().getFirst().toClients())),
          new Fault(
              "server-vlan",
              "it loses the servers' VLAN",
              FaultSetup::isNat,
              to -> to.loseVlan(to.lab.directors().getFirst().toServers())),
          new Fault("gateway", "it loses its gateway", ALL, to -> to.loseGateway(to.lab.first())),
          new Fault(
              "servers", "it cannot reach the servers", ALL, to -> to.loseServers(to.lab.first())),
          new Fault("checks", "only its checks fail", ALL, to -> to.dropChecks(to.lab.first())),
          new Fault("sync", "only its sync fails", SITES, to -> to.dropSync(to.lab.first())),
          new Fault(
              "cable",
              "the cable is cut",
              FaultSetup::hasCable,
              to -> {
                to.cutCable();
                to.expireArpEntry();
              }),
          new Fault(
              "backup-off",
              "the backup loses power, and the cable its carrier",
              FaultSetup::hasCable,
              to -> {
                to.cutPowerAndCable(to.lab.directors().getLast());
                to.expireArpEntry();
              }),
          new Fault(
              "master-off",
              "the master loses power, and the cable its carrier",
              FaultSetup::hasCable,
              to -> {
                to.cutPowerAndCable(to.lab.directors().getFirst());
                to.expireArpEntry();
              }),
          new Fault(
              "site-forwarded",
              "a site's switch drops what is forwarded",
              SITES,
              to -> to.dropForwarded(to.lab.firstSite())),
          new Fault(
              "site-gateway",
              "a site loses its gateway",
              SITES,
              to -> to.loseGateway(to.lab.firstSite())),
          new Fault(
              "site-servers",
              "a site cannot reach its servers",
              SITES,
              to -> to.loseServers(to.lab.firstSite())),
          new Fault(
              "site-checks",
              "only a site's checks fail",
              SITES,
              to -> to.dropChecks(to.lab.firstSite())));

  /**
   * What must move nothing. Some rows add a flood, because they test a comparison of the directors,
   * and only failing clients start one.
   */
  static final List<Fault> STAY =
      List.of(
          NO_TRAFFIC,
          new Fault("traffic-ends", "the traffic ends", ALL, Injections::endTraffic),
          new Fault(
              "flood", "a SYN flood at all directors", ALL, to -> to.flood(to.lab.directors())),
          new Fault(
              "flood-one", "a SYN flood at one director", ALL, to -> to.flood(to.lab.first())),
          new Fault("scan", "a port scan", ALL, Injections::scanPorts),
          new Fault(
              "broken-client",
              "one client has no return path",
              ALL,
              Injections::addClientWithoutReturnPath),
          new Fault(
              "broken-client-alone",
              "the only client has no return path",
              ALL,
              to -> {
                to.endTraffic();
                to.addClientWithoutReturnPath();
              }),
          new Fault("dead-servers", "all servers are dead", ALL, Injections::killServers),
          new Fault("overload", "all servers are overloaded", ALL, Injections::overloadServers),
          new Fault(
              "all-forwarded",
              "the switches drop what any director forwards",
              ALL,
              to -> to.dropForwarded(to.lab.directors())),
          new Fault(
              "all-gateway",
              "all directors lose their gateway",
              ALL,
              to -> to.loseGateway(to.lab.directors())),
          new Fault(
              "all-servers",
              "no director reaches the servers",
              ALL,
              to -> to.loseServers(to.lab.directors())),
          new Fault(
              "foreign-sources",
              "no director may send from another's address, and a flood",
              ALL,
              to -> {
                to.dropBorrowedSources();
                to.flood(to.lab.first());
              }),
          new Fault(
              "starved",
              "a starved CPU, and a flood",
              ALL,
              to -> {
                to.starve(to.lab.directors().getFirst());
                to.flood(to.lab.first());
              }),
          new Fault(
              "slow-sync",
              "a slow sync link, and a flood",
              ALL,
              to -> {
                to.slowSync();
                to.flood(to.lab.first());
              }),
          new Fault(
              "old-peer",
              "an older peer, and a flood",
              FaultSetup::hasOldPeer,
              to -> to.flood(to.lab.first())),
          new Fault(
              "old-peer-forwarded",
              "an older peer, and the switch drops what the master forwards",
              setup -> setup == FaultSetup.DR_OLD,
              to -> to.dropForwarded(to.lab.first())));

  boolean mustMoveNothing() {
    return STAY.contains(this);
  }

  /** Returns whether every director's health checks may mark the servers as down. */
  boolean takesAllServersDown() {
    return List.of("dead-servers", "overload", "all-servers").contains(name);
  }
}
