package dev.sluice.lab;

import dev.sluice.lab.FaultPlan.Round;
import dev.sluice.lab.FaultPlan.Settings;
import dev.sluice.lab.FaultPlan.Step;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.locks.LockSupport;

/**
 * Two directors that share their connections, between a client, two real servers (and a spare one)
 * and a NAT server, and everything that a {@link Fault} can do to them.
 */
final class FaultyPair implements AutoCloseable {

  /** Connections to each service, so that all servers get some. */
  private static final int CONNECTIONS = 6;

  private final VirtualSwitch near;
  private final VirtualSwitch far;
  private final LabHost client;
  private final Path folder;
  private final List<LabHost> servers = new ArrayList<>();
  private final List<LabThreads> programs = new ArrayList<>();
  private final List<LabDirector> directors = new ArrayList<>();
  private final Set<LabDirector> frozen = new HashSet<>();
  private final List<LongLivedConnection> connections = new ArrayList<>();
  private Settings settings = Settings.FIRST;

  FaultyPair(Lab lab) throws IOException {
    near = lab.segment("near");
    far = lab.segment("far");
    folder = lab.folder("pair");
    client = near.join(lab.host("client"), PairConfiguration.CLIENT + "/24");
    ipv6(client, "eth0", "fd00:97:1::9/64");
    for (int i = 1; i <= 3; i++) {
      LabHost server = near.join(lab.host("web" + i), "10.97.1.1" + i + "/24");
      server.hideVip(PairConfiguration.VIP);
      ipv6(server, "eth0", "fd00:97:1::1" + i + "/64");
      ipv6(server, "lo", PairConfiguration.VIP6 + "/128");
      servers.add(server);
    }
    LabHost nat = far.join(lab.host("nat"), "10.97.2.11/24");
    nat.ip("route", "add", "default", "via", PairConfiguration.FAR_VIP);
    servers.add(nat);
    for (LabHost server : servers) {
      programs.add(LabWebServer.start(server, PairConfiguration.PORT, 0));
    }
    for (int i = 0; i < 2; i++) {
      LabHost host = lab.host("director" + i);
      joinNear(host, i);
      joinFar(host, i);
      host.sysctl("net.ipv4.ip_forward", "1");
      Path notify = folder.resolve("notify" + i);
      Files.writeString(notify, "#!/bin/sh\necho \"$2 $3\" >>%s.said\n".formatted(notify));
      Files.setPosixFilePermissions(notify, PosixFilePermissions.fromString("rwxr-xr-x"));
      directors.add(
          LabDirector.of(host, Requirements.sluice(), PairConfiguration.file(i, settings, folder)));
    }
    SyncKey.writeTo(folder.resolve("sync.key"));
    directors.forEach(LabDirector::start);
  }

  private static void ipv6(LabHost host, String device, String address) {
    host.ip("addr", "add", address, "dev", device, "nodad");
  }

  private void joinNear(LabHost host, int director) {
    near.join(host, "eth0", "10.97.1.%d/24".formatted(director + 1));
    ipv6(host, "eth0", "fd00:97:1::%d/64".formatted(director + 1));
  }

  private void joinFar(LabHost host, int director) {
    far.join(host, "eth1", "10.97.2.%d/24".formatted(director + 1));
  }

  /** Has a round's faults begin and end, each at its time or as soon as the one before allows. */
  void suffer(Round round) {
    long start = System.nanoTime();
    for (Step step : round.steps()) {
      long due = start + step.atMillis() * 1_000_000L;
      while (due - System.nanoTime() > 0) {
        LockSupport.parkNanos(due - System.nanoTime());
      }
      if (step.begins()) {
        begin(step.fault(), round.settings());
      } else {
        end(step.fault());
      }
    }
  }

  private void begin(Fault fault, Settings next) {
    LabDirector director = directors.get(fault.at());
    LabHost host = director.host();
    switch (fault.kind()) {
      case CABLE -> near.cut(host);
      case FAR_CABLE -> far.cut(host, "eth1");
      case SILENCE -> near.isolate(host);
      case INTERFACE -> host.ip("link", "del", "eth0");
      case FAR_INTERFACE -> host.ip("link", "del", "eth1");
      case DEAF -> deafen(host, 2 - fault.at());
      case KILL -> director.process().kill();
      case STOP -> director.process().signal("TERM");
      case FREEZE -> {
        director.process().signal("STOP");
        frozen.add(director);
      }
      case RELOAD -> {
        settings = next;
        reload(0, 1);
        reload(1, 1);
      }
      case BROKEN_FILE -> reload(fault.at(), 0.6);
      case ADDRESSES -> {
        onBoth("ip addr del %s dev eth0", PairConfiguration.addresses(settings));
        onBoth("ip addr del %s dev eth1", PairConfiguration.addresses(settings));
      }
      case ROUTES -> {
        onBoth("ip route del %s", List.of(PairConfiguration.ROUTE));
        onBoth("ip rule del %s", List.of(PairConfiguration.RULE));
      }
      case SERVER -> programs.get(fault.at()).kill();
    }
  }

  private void end(Fault fault) {
    LabDirector director = directors.get(fault.at());
    LabHost host = director.host();
    switch (fault.kind()) {
      case CABLE -> near.reconnect(host);
      case FAR_CABLE -> far.reconnect(host, "eth1");
      case SILENCE -> near.readmit(host);
      case INTERFACE -> joinNear(host, fault.at());
      case FAR_INTERFACE -> joinFar(host, fault.at());
      case DEAF -> host.exec("nft", "delete", "table", "inet", "deaf");
      case KILL -> director.start();
      case STOP -> {
        director.process().terminate(Lab.AWAIT_TIMEOUT);
        director.start();
      }
      case FREEZE -> {
        director.process().signal("CONT");
        frozen.remove(director);
      }
      case BROKEN_FILE -> reload(fault.at(), 1);
      case SERVER ->
          programs.set(
              fault.at(), LabWebServer.start(servers.get(fault.at()), PairConfiguration.PORT, 0));
      case RELOAD, ADDRESSES, ROUTES -> {
        // The daemon sees to it.
      }
    }
  }

  /** Drops what the other director sends; its answers to neighbour discovery pass. */
  private static void deafen(LabHost host, int other) {
    host.exec("nft", "add table inet deaf");
    host.exec("nft", "add chain inet deaf in { type filter hook input priority -200; }");
    host.exec(
        "nft",
        "add rule inet deaf in ip saddr { 10.97.1.%1$d, 10.97.2.%1$d } drop".formatted(other));
    host.exec(
        "nft",
        "add rule inet deaf in ip6 saddr fd00:97:1::%d meta l4proto != ipv6-icmp drop"
            .formatted(other));
  }

  /**
   * Where there is none of it, the command fails: on the backup, and while the interface is away.
   */
  private void onBoth(String command, List<String> things) {
    for (LabDirector director : directors) {
      for (String thing : things) {
        ExternalCommand.Result _ = director.host().run(command.formatted(thing).split(" ", -1));
      }
    }
  }

  /** Has a director read its file, or as much of it. One that does not run will when it starts. */
  private void reload(int number, double share) {
    LabDirector director = directors.get(number);
    String file = PairConfiguration.file(number, settings, folder);
    director.configure(file.substring(0, (int) (file.length() * share)));
    awaitAnswer(director);
    boolean _ = director.process().signalIfAlive("HUP");
  }

  /** Signals of a program that only starts would end it. */
  private void awaitAnswer(LabDirector director) {
    Await.until(
        director + " to answer",
        Lab.AWAIT_TIMEOUT,
        () ->
            frozen.contains(director)
                || !director.process().alive()
                || director.query("status").present(),
        director.process()::log);
  }

  /** Opens new connections to every service, in place of the old ones, and sees them answered. */
  void connect() {
    close();
    for (int i = 0; i < CONNECTIONS; i++) {
      connections.add(
          LongLivedConnection.open(client, PairConfiguration.VIP, PairConfiguration.PORT));
      connections.add(
          LongLivedConnection.open(client, PairConfiguration.VIP6, PairConfiguration.PORT));
      connections.add(
          LongLivedConnection.open(client, PairConfiguration.VIP, PairConfiguration.NAT_PORT));
    }
    awaitAnswers();
  }

  /** Fails when an open connection has ended. */
  void awaitAnswers() {
    connections.forEach(each -> each.awaitMore(Lab.AWAIT_TIMEOUT));
  }

  @Override
  public void close() {
    connections.forEach(LongLivedConnection::close);
    connections.clear();
  }

  /**
   * Starts a daemon again that could not run yet as one of its interfaces was away; systemd would
   * do so.
   */
  private static void startAgain(LabDirector director) {
    LabProcess daemon = director.process();
    if (!daemon.alive() && daemon.exitStatus() == 1) {
      director.start();
    }
  }

  /** The differences from the expected state; empty: all is well. */
  List<String> complaints() {
    directors.forEach(FaultyPair::startAgain);
    List<String> all = new ArrayList<>();
    for (int i = 0; i < 2; i++) {
      all.addAll(new PairCheck(i, directors.get(i), settings, folder).complaints());
    }
    return all;
  }
}
