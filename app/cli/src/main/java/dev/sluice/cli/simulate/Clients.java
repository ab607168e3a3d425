package dev.sluice.cli.simulate;

import dev.sluice.cli.simulate.ClientPlan.Target;
import dev.sluice.cli.simulate.ConnectionCount.Fate;
import dev.sluice.linux.Addresses;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.sim.cluster.Cluster;
import dev.sluice.sim.cluster.Machine;
import dev.sluice.sim.plane.MemoryPlane;
import dev.sluice.sim.plane.Segment;
import dev.sluice.sim.plane.Verdict;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The clients of a simulation. Each has one connection at a time and sends on it once a second. It
 * closes it after 20 seconds, gives it up after 30 without an answer, and then opens the next.
 */
public final class Clients {
  /** Clients of each service. */
  static final int EACH = 10;

  private static final long SECOND = 1_000_000_000L;
  private static final long LIFE = 20 * SECOND;
  private static final long PATIENCE = 30 * SECOND;

  /** What lies between clients, directors and servers. */
  public interface Network {
    /**
     * The director that gets a client's packets; null: none does.
     *
     * @param position of the client among those that routers spread, from 0 to 1
     */
    @Nullable Machine director(InetAddress address, double position);

    /** Whether packets of clients arrive at this director. */
    boolean receives(Machine director, InetAddress address);

    /** Whether this director's packets arrive at a server. */
    boolean reaches(Machine director, InetAddress server);
  }

  private final Cluster cluster;
  private final Network network;
  private final List<Client> clients = new ArrayList<>();
  private final Map<InetAddress, ConnectionCount> counts = new LinkedHashMap<>();

  /** They begin to connect at once. */
  public Clients(ClientPlan plan, Cluster cluster, Network network) {
    this.cluster = cluster;
    this.network = network;
    for (Target target : plan.targets()) {
      ConnectionCount count = counts.computeIfAbsent(target.address(), ConnectionCount::new);
      for (int number = 0; number < EACH; number++) {
        clients.add(new Client(target, number, count));
      }
    }
    if (!clients.isEmpty()) {
      cluster.at(SECOND / EACH / 2, () -> send(0));
    }
  }

  /** The clients of a service take turns over the second. */
  private void send(int number) {
    for (int i = number; i < clients.size(); i += EACH) {
      clients.get(i).send();
    }
    cluster.at(cluster.now() + SECOND / EACH, () -> send((number + 1) % EACH));
  }

  /** A server has lost power, and its connections with it. */
  public void serverDied(InetAddress server) {
    for (Client client : clients) {
      if (client.server != null && client.server.address().equals(server)) {
        client.end(Fate.LOST, "their server " + Addresses.text(server) + " lost power");
      }
    }
  }

  /** Ends the simulation: a connection that waits for an answer counts as lost. */
  public List<ConnectionCount> finish() {
    for (Client client : clients) {
      if (client.server != null) {
        client.end(
            client.silence == null ? Fate.KEPT : Fate.LOST,
            "no answer at the end: " + client.silence);
      }
    }
    return List.copyOf(counts.values());
  }

  private final class Client {
    private final Target target;
    private final ConnectionCount count;
    private final InetAddress address;
    private final double position;
    private int port = 32768;

    /** The first connections differ in length, so that all ages are present later. */
    private long life;

    /** Null: it has no connection. */
    private @Nullable RealKey server;

    private long opened;
    private long answered;
    private String director = "";
    private boolean moved;

    /** Why the last segment got no answer; null: it got one. */
    private @Nullable String silence;

    Client(Target target, int number, ConnectionCount count) {
      this.target = target;
      this.count = count;
      address =
          InetAddress.ofLiteral(
              (target.service().ipv6() ? "2001:db8:c::" : "203.0.113.") + (number + 1));
      position = (number + 0.5) / EACH;
      life = LIFE * (number + 1) / EACH;
    }

    void send() {
      Machine to = network.director(target.address(), position);
      if (server != null) {
        transmit(to, server);
      }
      if (server == null && to != null) {
        connect(to);
      }
    }

    private void connect(Machine to) {
      MemoryPlane plane = to.plane();
      port = port == 65535 ? 32768 : port + 1;
      if (plane != null
          && network.receives(to, target.address())
          && packet(plane, Segment.SYN) instanceof Verdict.Forwarded(RealKey chosen)
          && network.reaches(to, chosen.address())) {
        Verdict _ = packet(plane, Segment.DATA);
        server = chosen;
        opened = cluster.now();
        answered = opened;
        director = to.name();
        moved = false;
        silence = null;
      }
    }

    private Verdict packet(MemoryPlane plane, Segment segment) {
      return plane.packet(target.service(), address, port, segment);
    }

    private void transmit(@Nullable Machine to, RealKey own) {
      if (to == null) {
        unanswered("no director has the address");
        return;
      }
      if (!network.receives(to, target.address())) {
        unanswered("their packets go to " + to.name() + ", which is down or cut off");
        return;
      }
      MemoryPlane plane = to.plane();
      RealKey known = plane == null ? null : plane.serverOf(target.service(), address, port);
      Segment segment = cluster.now() - opened >= life ? Segment.FIN : Segment.DATA;
      switch (plane == null ? new Verdict.Passed() : packet(plane, segment)) {
        case Verdict.Forwarded(RealKey chosen) when !network.reaches(to, chosen.address()) ->
            unanswered(to.name() + " does not reach " + Addresses.text(chosen.address()));
        case Verdict.Forwarded(RealKey chosen) when !chosen.equals(own) ->
            end(Fate.RESET, to.name() + " sends them to another server");
        case Verdict.Forwarded _ -> answered(to, segment);
        case Verdict.Reset _ -> end(Fate.RESET, withoutServer(to, known));
        case Verdict.Dropped _ -> unanswered(withoutServer(to, known));
        case Verdict.Passed _
            when to.holds(target.address()) || to.announced().containsKey(target.address()) ->
            end(
                Fate.RESET,
                to.name() + " has the address, but does not forward " + target.service());
        case Verdict.Passed _ ->
            unanswered("their packets go to " + to.name() + ", which no longer has the address");
      }
    }

    private String withoutServer(Machine to, @Nullable RealKey known) {
      if (known != null) {
        return "their server " + known + " is down or missing on " + to.name();
      }
      if (to.name().equals(director)) {
        return director + " lost them when it restarted";
      }
      return to.spec().setup().configuration().connectionSync() == null
          ? to.name() + " does not know them: it has no connection_sync"
          : to.name() + " has not received them from " + director;
    }

    private void answered(Machine to, Segment segment) {
      moved |= !to.name().equals(director);
      director = to.name();
      answered = cluster.now();
      silence = null;
      if (segment == Segment.FIN) {
        end(Fate.KEPT, "");
      }
    }

    private void unanswered(String why) {
      silence = why;
      if (cluster.now() - answered >= PATIENCE) {
        end(Fate.LOST, "no answer for " + PATIENCE / SECOND + " s: " + why);
      }
    }

    private void end(Fate fate, String cause) {
      if (fate == Fate.KEPT) {
        count.kept(moved);
      } else {
        count.broke(cluster.now(), fate, cause);
      }
      server = null;
      life = LIFE;
    }
  }
}
