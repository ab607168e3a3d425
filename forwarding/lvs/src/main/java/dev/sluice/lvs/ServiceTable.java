package dev.sluice.lvs;

import dev.sluice.config.model.forwarding.ConnectionLimits.SynProxy;
import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.config.model.forwarding.FullNat;
import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.model.forwarding.Tunnel;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.linux.Addresses;
import java.math.BigInteger;
import java.net.InetAddress;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * The desired table of a plane: what should be forwarded where, at this moment. Health has already
 * been applied: a server that is down is absent, or has weight 0 with {@code inhibit_on_failure}.
 */
public record ServiceTable(List<Service> services, List<MarkRule> rules, Blocked blocked) {

  public ServiceTable {
    services = List.copyOf(services);
    rules = List.copyOf(rules);
    Set<VirtualServer.Key> seen = HashSet.newHashSet(services.size());
    services.forEach(s -> {
      if (!seen.add(s.key())) {
        throw new IllegalArgumentException("service twice in one table: " + s.key());
      }
    });
  }

  /** Without blocked clients. */
  public ServiceTable(List<Service> services, List<MarkRule> rules) {
    this(services, rules, Blocked.NOBODY);
  }

  /** Without firewall marks, too. */
  public ServiceTable(List<Service> services) {
    this(services, List.of());
  }

  /**
   * Whether another table has the same rules, services, features, servers and forwarding methods,
   * in the same order. A weight or a drain changes none of these.
   */
  @SuppressWarnings("ReferenceEquality") // an unchanged service is the same object
  public boolean hasSameRoutes(ServiceTable other) {
    return this == other
        || (rules.equals(other.rules)
            && services.size() == other.services.size()
            && IntStream.range(0, services.size())
                .allMatch(i ->
                    services.get(i) == other.services.get(i)
                        || services.get(i).hasSameRoutes(other.services.get(i))));
  }

  /** The table without these services. */
  public ServiceTable without(Set<VirtualServer.Key> left) {
    return with(services.stream().filter(s -> !left.contains(s.key())).toList());
  }

  /** The table with other services. */
  public ServiceTable with(List<Service> others) {
    return new ServiceTable(others, rules, blocked);
  }

  /**
   * The networks whose clients may not open connections, whatever a service's {@link Access} says.
   *
   * @param everywhere in all services
   * @param byService each of the IP version of its service
   */
  public record Blocked(List<Prefix> everywhere, Map<VirtualServer.Key, List<Prefix>> byService) {
    /** No client is blocked. */
    public static final Blocked NOBODY = new Blocked(List.of(), Map.of());

    public Blocked {
      everywhere = List.copyOf(everywhere);
      byService = Map.copyOf(byService);
    }
  }

  /**
   * Which packets carry a firewall mark, for a plane that comes before netfilter. All that is said
   * must fit; of several rules the first one counts.
   *
   * @param ipVersion 4 or 6
   * @param device where packets come in; empty: anywhere
   * @param source null: any
   * @param destination null: any
   * @param protocol null: any
   */
  public record MarkRule(
      long mark,
      int ipVersion,
      String device,
      @Nullable Prefix source,
      @Nullable Prefix destination,
      @Nullable Protocol protocol,
      Ports sourcePorts,
      Ports destinationPorts) {}

  /** Ports from the first to the last. */
  public record Ports(int first, int last) {
    /** Every port. */
    public static final Ports ALL = new Ports(0, 65535);
  }

  /** A table without services. */
  public static ServiceTable empty() {
    return new ServiceTable(List.of());
  }

  /**
   * The scheduler of a service.
   *
   * @param name keepalived's name of the scheduler
   * @param fallback sh, mh: another server instead of a refusal
   * @param port sh, mh: the client's port counts, too
   */
  public record Scheduling(String name, boolean fallback, boolean port) {
    /** Without flags. */
    public static Scheduling of(String name) {
      return new Scheduling(name, /* fallback= */ false, /* port= */ false);
    }

    /** With the flags as configurations write them: {@code sh-port}, {@code mh-fallback}, … */
    public static Scheduling of(String name, List<String> flags) {
      boolean fallback =
          flags.stream().anyMatch(f -> f.endsWith("-fallback") || f.equals("flag-1"));
      boolean port = flags.stream().anyMatch(f -> f.endsWith("-port") || f.equals("flag-2"));
      return new Scheduling(name, fallback, port);
    }
  }

  /**
   * How long a client stays with its server.
   *
   * @param timeoutSeconds after its last connection began; 0: it does not
   * @param clientPrefix clients that agree in so many leading bits are one
   */
  public record Persistence(long timeoutSeconds, int clientPrefix) {
    /** Each connection is scheduled. */
    public static final Persistence NONE = new Persistence(0, 0);
  }

  /**
   * How long an entry outlives its last packet, in seconds.
   *
   * @param tcp established TCP
   * @param tcpFin TCP after a FIN
   * @param udp UDP
   */
  public record Timeouts(int tcp, int tcpFin, int udp) {
    /** The plane's timeouts, for services without their own. A field that is 0 means this, too. */
    public static final Timeouts PLANE = new Timeouts(0, 0, 0);

    /** IPVS's. */
    public static final Timeouts IPVS = new Timeouts(900, 120, 300);

    /** IPVS's limit: 31 days. */
    public static final int MOST = 2_678_400;

    public Timeouts {
      if (Math.min(tcp, Math.min(tcpFin, udp)) < 0 || Math.max(tcp, Math.max(tcpFin, udp)) > MOST) {
        throw new IllegalArgumentException("a timeout is 0 to " + MOST + " seconds");
      }
    }

    /** These, and where they are 0 the others. */
    public Timeouts or(Timeouts others) {
      return new Timeouts(
          tcp == 0 ? others.tcp : tcp,
          tcpFin == 0 ? others.tcpFin : tcpFin,
          udp == 0 ? others.udp : udp);
    }
  }

  /** What to do with connections whose real server was removed, or is {@link Real#lost}. */
  public enum LostServer {
    /**
     * As the plane's {@code expire_nodest_conn} says; a lost server keeps established connections,
     * and its UDP flows go elsewhere.
     */
    PLANE,
    /**
     * Packets are dropped until the entry expires: the kernel's default. A lost server gets them.
     */
    DROP,
    /** The entry ends: the host's stack resets the client, who may connect again. */
    RESET,
    /** The entry ends, and the packet goes to another server as if it opened a connection. */
    RESCHEDULE
  }

  /**
   * Which clients a service answers.
   *
   * @param allow only these; empty: everybody
   * @param deny but not these; the longest prefix that fits decides
   */
  public record Access(List<Prefix> allow, List<Prefix> deny) {
    /** Everybody. */
    public static final Access EVERYBODY = new Access(List.of(), List.of());

    public Access {
      allow = List.copyOf(allow);
      deny = List.copyOf(deny);
    }

    /** Whether nobody is kept out. */
    public boolean everybody() {
      return allow.isEmpty() && deny.isEmpty();
    }
  }

  /** Addresses that agree in their leading bits. */
  public record Prefix(InetAddress address, int bits) {
    /** Whether an address is in it. */
    public boolean contains(InetAddress one) {
      int rest = Addresses.width(address) - bits;
      return Addresses.width(one) == Addresses.width(address)
          && new BigInteger(1, one.getAddress())
              .shiftRight(rest)
              .equals(new BigInteger(1, address.getAddress()).shiftRight(rest));
    }
  }

  /** When a service is in force. */
  public enum Force {
    ALWAYS,
    /**
     * While the kernel's routing calls its address local: asked for each packet, so that there is
     * no moment in which the address is here and the service is not. Where forwarding is off
     * routing does not answer, and its packets are dropped.
     */
    BY_ROUTE,
    /**
     * Always, except for frames from one of the {@link PlaneSpec#directors}: that director has
     * chosen this machine as the server, so the kernel's stack gets them.
     */
    EXCEPT_FROM_DIRECTORS,
    NEVER;

    /** Whether the plane has to decide for each packet. */
    public boolean isPerPacket() {
      return this == BY_ROUTE || this == EXCEPT_FROM_DIRECTORS;
    }
  }

  /**
   * The options of a service, apart from its scheduler and servers.
   *
   * @param onePacket UDP: each datagram is scheduled, nothing is remembered
   * @param engine {@code sip}: clients are distinguished by their calls; null: by their addresses
   * @param timeouts 0: the plane's
   * @param newConnections the most in a second, further ones are dropped; 0: no limit
   * @param newConnectionsPerClient the same of one IPv4 address or IPv6 /64
   * @param synProxy when a server hears of a client only after it has answered a cookie
   * @param force whether its packets are for it; else they pass as if there were no service
   * @param redispatch a TCP handshake that fails goes to another server, and is reported
   * @param probesIdle idle TCP clients whose connections end with their server are made to send a
   *     segment, with which they learn that
   * @param mayRecover with {@code redispatch}: a server is down or paused, and may be back by the
   *     time that a client which the others refuse repeats its SYN
   * @param connectionLog the file for its new connections; null: none
   */
  public record Features(
      boolean onePacket,
      @Nullable String engine,
      Timeouts timeouts,
      LostServer lostServer,
      Access access,
      int newConnections,
      int newConnectionsPerClient,
      SynProxy synProxy,
      Force force,
      boolean redispatch,
      boolean probesIdle,
      boolean mayRecover,
      @Nullable Path connectionLog) {
    /** Nothing. */
    public static final Features NONE = of(false, null);

    /** IPVS's flags: {@code -o}, {@code --pe}. */
    public static Features of(boolean onePacket, @Nullable String engine) {
      return new Features(
          onePacket,
          engine,
          Timeouts.PLANE,
          LostServer.PLANE,
          Access.EVERYBODY,
          0,
          SynProxy.OFF,
          Force.ALWAYS);
    }

    /** These features for a service in force or not. */
    public Features in(Force now) {
      return now == force
          ? this
          : with(synProxy, now, redispatch, probesIdle, mayRecover, connectionLog);
    }

    /** Without {@code redispatch}, and without a limit per client. */
    public Features(
        boolean onePacket,
        @Nullable String engine,
        Timeouts timeouts,
        LostServer lostServer,
        Access access,
        int newConnections,
        SynProxy synProxy,
        Force force) {
      this(
          onePacket,
          engine,
          timeouts,
          lostServer,
          access,
          newConnections,
          0,
          synProxy,
          force,
          /* redispatch= */ false,
          /* probesIdle= */ false,
          /* mayRecover= */ false,
          /* connectionLog= */ null);
    }

    /** These features with a SYN proxy, or without. */
    public Features withSynProxy(SynProxy wanted) {
      return with(wanted, force, redispatch, probesIdle, mayRecover, connectionLog);
    }

    /** These features with {@code redispatch}, or without. */
    public Features withRedispatch(boolean wanted) {
      return with(synProxy, force, wanted, probesIdle, mayRecover, connectionLog);
    }

    /** These features with {@link #probesIdle}, or without. */
    public Features withProbesIdle(boolean wanted) {
      return with(synProxy, force, redispatch, wanted, mayRecover, connectionLog);
    }

    /** These features with {@link #mayRecover}, or without. */
    public Features withMayRecover(boolean wanted) {
      return with(synProxy, force, redispatch, probesIdle, wanted, connectionLog);
    }

    /** These features with a {@link #connectionLog}, or without. */
    public Features withConnectionLog(@Nullable Path file) {
      return with(synProxy, force, redispatch, probesIdle, mayRecover, file);
    }

    /** The only copy: these fields change while a service runs. */
    private Features with(
        SynProxy synProxy,
        Force force,
        boolean redispatch,
        boolean probesIdle,
        boolean mayRecover,
        @Nullable Path connectionLog) {
      return new Features(
          onePacket,
          engine,
          timeouts,
          lostServer,
          access,
          newConnections,
          newConnectionsPerClient,
          synProxy,
          force,
          redispatch,
          probesIdle,
          mayRecover,
          connectionLog);
    }
  }

  /**
   * A virtual service.
   *
   * @param reals in order of configuration; IPVS's order is the reverse, see lvs schedulers
   */
  public record Service(
      VirtualServer.Key key,
      Scheduling scheduling,
      Persistence persistence,
      Features features,
      List<Real> reals) {
    private static final int FEW = 16;

    public Service {
      reals = List.copyOf(reals);
      RealKey twice = twice(reals);
      if (twice != null) {
        throw new IllegalArgumentException("real server twice in " + key + ": " + twice);
      }
    }

    /** Most services have few servers, and there may be very many services: no set is made then. */
    private static @Nullable RealKey twice(List<Real> reals) {
      if (reals.size() > FEW) {
        var seen = new HashSet<RealKey>();
        return reals.stream().map(Real::key).filter(k -> !seen.add(k)).findFirst().orElse(null);
      }
      for (int i = 1; i < reals.size(); i++) {
        RealKey key = reals.get(i).key();
        for (int j = 0; j < i; j++) {
          if (reals.get(j).key().equals(key)) {
            return key;
          }
        }
      }
      return null;
    }

    private boolean hasSameRoutes(Service other) {
      boolean same =
          key.equals(other.key)
              && features.equals(other.features)
              && reals.size() == other.reals.size();
      for (int i = 0; same && i < reals.size(); i++) {
        Real real = reals.get(i);
        same = real.key.equals(other.reals.get(i).key) && real.method == other.reals.get(i).method;
      }
      return same;
    }

    /** This service, in force or not. */
    public Service in(Force now) {
      return now == features.force() ? this : with(features.in(now));
    }

    /** This service with other features. */
    public Service with(Features others) {
      return new Service(key, scheduling, persistence, others, reals);
    }

    /** This service with other servers. */
    public Service withReals(List<Real> others) {
      return new Service(key, scheduling, persistence, features, others);
    }

    /** With a scheduler without flags. */
    public Service(VirtualServer.Key key, String scheduler, List<Real> reals) {
      this(key, Scheduling.of(scheduler), Persistence.NONE, Features.NONE, reals);
    }

    /** The scheduler's name. */
    public String scheduler() {
      return scheduling.name();
    }
  }

  /** Identifies a real server within its service. */
  public record RealKey(InetAddress address, int port) {
    // Written out: what a record brings is slow until it is compiled well, and maps ask it a lot.
    @Override
    public boolean equals(@Nullable Object other) {
      return other instanceof RealKey k && port == k.port && address.equals(k.address);
    }

    @Override
    public int hashCode() {
      return 31 * address.hashCode() + port;
    }

    @Override
    public String toString() {
      return Addresses.endpoint(address, port);
    }
  }

  /** Why a server of weight 0 has no persistent clients, either. */
  public enum Lost {
    /** It serves; or its weight is configured as 0, and persistent clients come back to it. */
    NO,
    /**
     * It does not serve: it keeps established connections that have an end; where {@link
     * LostServer} says so, not even these.
     */
    FAILED,
    /** An operator drains it: it keeps them, whatever {@link LostServer} says. */
    DRAINED,
    /** The same, but it may be switched off, so not even logged-in FTP clients return to it. */
    DRAINED_WITHOUT_SESSIONS,
    /**
     * It keeps its flows and handshakes, too: with {@code drain_udp}, or paused while it may still
     * answer clients directly.
     */
    DRAINED_WITH_FLOWS,
    /** An operator's deadline is over: its connections are reset. */
    ENDED,
    /**
     * Its check is failing and has no verdict yet: it keeps its connections and flows. Unanswered
     * handshakes and persistent clients go elsewhere, with every scheduler.
     */
    PAUSED;

    /** Whether it keeps its connections, and only gets no new ones. */
    public boolean isDrained() {
      return this == DRAINED
          || this == DRAINED_WITHOUT_SESSIONS
          || this == DRAINED_WITH_FLOWS
          || this == PAUSED;
    }
  }

  /**
   * A real server.
   *
   * @param weight 0: no new connections, and it keeps the ones it has
   * @param lost whether it gets nobody new, not even persistent clients, and why
   * @param upperThreshold gets no new connections while it has as many; 0: no limit
   * @param lowerThreshold gets new ones again when it has fewer; 0: three quarters of the upper
   * @param tunnel with method TUN
   * @param fullNat with method FULLNAT
   */
  public record Real(
      RealKey key,
      int weight,
      ForwardingMethod method,
      long upperThreshold,
      long lowerThreshold,
      Tunnel tunnel,
      FullNat fullNat,
      Lost lost) {

    /** Without thresholds. */
    public Real(RealKey key, int weight, ForwardingMethod method) {
      this(key, weight, method, 0, 0, Tunnel.ipip(), FullNat.PLAIN, Lost.NO);
    }

    /** This server, out of use while it is known not to serve. */
    public Real asLost() {
      return as(Lost.FAILED);
    }

    /** This server, out of use for this reason. */
    public Real as(Lost why) {
      return new Real(key, 0, method, upperThreshold, lowerThreshold, tunnel, fullNat, why);
    }

    /** This server under another address or port. */
    public Real at(RealKey place) {
      return new Real(place, weight, method, upperThreshold, lowerThreshold, tunnel, fullNat, lost);
    }
  }
}
