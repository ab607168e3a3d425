package dev.sluice.director;

import dev.sluice.config.model.Configuration;
import dev.sluice.director.address.AddressTable;
import dev.sluice.director.announce.Announcements;
import dev.sluice.director.catalog.LocalServers;
import dev.sluice.director.catalog.Pauses;
import dev.sluice.director.catalog.Redispatches;
import dev.sluice.director.catalog.RefusedDatagrams;
import dev.sluice.director.catalog.ServiceCatalog;
import dev.sluice.director.catalog.ServiceFlow;
import dev.sluice.director.catalog.ServiceSources;
import dev.sluice.director.change.BlockRules;
import dev.sluice.director.change.RuntimeChanges;
import dev.sluice.director.cluster.Contest;
import dev.sluice.director.cluster.KubernetesRole;
import dev.sluice.director.cluster.MaglevTables;
import dev.sluice.director.cluster.Peers;
import dev.sluice.director.cluster.Revisions;
import dev.sluice.director.cluster.ServiceSurvey;
import dev.sluice.director.cluster.SharedOverrides;
import dev.sluice.director.cluster.SharingRules;
import dev.sluice.director.drain.OtherSites;
import dev.sluice.director.drain.OwnStanding;
import dev.sluice.director.drain.ServerDrains;
import dev.sluice.director.drain.SiteClients;
import dev.sluice.director.drift.Drift;
import dev.sluice.director.election.Instances;
import dev.sluice.director.election.QuorumTracking;
import dev.sluice.director.election.ReturningPeers;
import dev.sluice.director.floating.FloatingAddresses;
import dev.sluice.director.handover.Fitness;
import dev.sluice.director.handover.FloatingRules;
import dev.sluice.director.handover.Handover;
import dev.sluice.director.handover.Programs;
import dev.sluice.director.handover.Situation;
import dev.sluice.director.handover.StopRules;
import dev.sluice.director.plane.PlaneLoader;
import dev.sluice.director.plane.PlaneState;
import dev.sluice.director.port.Options;
import dev.sluice.director.port.Outbox;
import dev.sluice.director.readiness.Drains;
import dev.sluice.director.readiness.Readiness;
import dev.sluice.director.readiness.Waits;
import dev.sluice.director.site.Reach;
import dev.sluice.director.site.SiteHealth;
import dev.sluice.director.site.Sites;
import dev.sluice.sync.ChangeVersion;
import java.util.function.Supplier;

/** The parts of a director, each of which owns some facts. A part reads only those before it. */
record Parts(
    AddressTable addresses,
    PlaneLoader loader,
    PlaneState plane,
    ServiceSources sources,
    ServiceCatalog catalog,
    ServiceFlow services,
    LocalServers localServers,
    Pauses pauses,
    RefusedDatagrams datagrams,
    Redispatches redispatches,
    Peers peers,
    Revisions revisions,
    SharedOverrides shared,
    BlockRules blocks,
    RuntimeChanges changes,
    Contest contest,
    MaglevTables tables,
    SharingRules sharing,
    ServiceSurvey survey,
    ServerDrains servers,
    Drift drift,
    Waits waits,
    Drains drains,
    KubernetesRole kubernetes,
    Readiness readiness,
    QuorumTracking quorums,
    Instances instances,
    ReturningPeers returning,
    Announcements announcements,
    SiteHealth site,
    Sites sites,
    OtherSites otherSites,
    SiteClients siteClients,
    OwnStanding standing,
    FloatingAddresses floating,
    StopRules stop,
    FloatingRules floatingRules,
    Handover handover,
    Fitness fitness) {

  static Parts of(Options options, long seed, Supplier<Configuration> running, Outbox out) {
    var addresses = new AddressTable(out);
    var loader = new PlaneLoader(options.plane(), out);
    var plane = new PlaneState(loader, out);
    var sources = new ServiceSources();
    var catalog = new ServiceCatalog(sources, addresses, loader, out);
    var services = new ServiceFlow(sources, catalog, addresses, loader, plane, out);
    var peers = new Peers(out);
    var revisions = new Revisions(peers, out);
    long origin = seed == ChangeVersion.UNKNOWN ? 1 : seed;
    var shared = new SharedOverrides(sources, catalog, plane, peers, origin, out);
    var blocks = new BlockRules(running, addresses, loader, sources, peers, shared);
    var contest = new Contest(peers);
    var tables = new MaglevTables(catalog, services, addresses, plane, peers, out);
    var sharing = new SharingRules(addresses, services, loader, peers, contest, tables, out);
    var survey = new ServiceSurvey(catalog, services, addresses, plane, peers, out);
    var waits = new Waits(services, peers, loader, out);
    var drains = new Drains(origin, out);
    var kubernetes = new KubernetesRole(sources.cluster(), addresses, peers, seed, out);
    var readiness =
        new Readiness(
            addresses, catalog, services, loader, plane, peers, waits, drains, kubernetes);
    var quorums = new QuorumTracking(catalog, services, addresses, readiness, peers);
    var instances = new Instances(options, addresses, loader, plane, readiness, quorums, out);
    var announcements = new Announcements(readiness, drains, peers, out);
    var reach =
        new Reach(
            running, announcements::offered, () -> Programs.areAllDown(running.get(), instances));
    var site = new SiteHealth(addresses, catalog, loader, readiness, drains, peers, reach, out);
    var siteClients = new SiteClients(addresses, catalog, loader, survey, peers, drains, instances);
    var floating = new FloatingAddresses(peers, out);
    var situation =
        new Situation(
            running,
            instances,
            peers,
            revisions,
            announcements,
            site,
            drains,
            readiness,
            sources,
            services,
            survey,
            floating);
    var stop = new StopRules(situation);
    var floatingRules = new FloatingRules(situation, stop);
    var handover = new Handover(situation, tables, loader, floatingRules, stop, seed, out);
    return new Parts(
        addresses,
        loader,
        plane,
        sources,
        catalog,
        services,
        new LocalServers(running, sources, addresses, loader, out),
        new Pauses(catalog, services, addresses, out),
        new RefusedDatagrams(catalog, out),
        new Redispatches(catalog, out),
        peers,
        revisions,
        shared,
        blocks,
        new RuntimeChanges(options, sources, catalog, services, shared, blocks, out),
        contest,
        tables,
        sharing,
        survey,
        new ServerDrains(sources, catalog, addresses, loader, plane, peers, out),
        new Drift(options, sources, peers, out),
        waits,
        drains,
        kubernetes,
        readiness,
        quorums,
        instances,
        new ReturningPeers(peers, instances, out),
        announcements,
        site,
        new Sites(running, catalog, peers, drains, site),
        new OtherSites(drains),
        siteClients,
        new OwnStanding(instances, drains, site, siteClients, peers),
        floating,
        stop,
        floatingRules,
        handover,
        new Fitness(situation, options, seed));
  }
}
