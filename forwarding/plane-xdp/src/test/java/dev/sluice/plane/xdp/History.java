package dev.sluice.plane.xdp;

import static dev.sluice.plane.xdp.EventQueue.MILLI;
import static dev.sluice.plane.xdp.EventQueue.SECOND;

import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.linux.socket.TcpAckProbe;
import dev.sluice.lvs.connection.ConnectionState;
import dev.sluice.lvs.connection.SyncRecord;
import dev.sluice.lvs.connection.SyncRecordServerCache;
import dev.sluice.lvs.connection.SyncedConnection;
import dev.sluice.plane.xdp.HistoryPast.ClientEnd;
import dev.sluice.plane.xdp.HistorySetup.Trait;
import dev.sluice.plane.xdp.ModelConnection.Ending;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * One seeded run of two real planes and the real sync code, between model clients and servers
 * (docs/development/histories.md). This class is the network between them.
 */
final class History {
  static final VirtualServer.Key UDP_SERVICE = Rig.key(Protocol.UDP, "192.0.2.10", 80);
  static final String VIP = "192.0.2.10";
  static final String LOCAL_ADDRESS = "10.2.0.254";
  static final int SYNC_PORT = 8849;
  static final List<Integer> SERVERS = List.of(11, 12, 13);
  static final int CLIENTS = 10;

  private static final String CLIENT_NETWORK = "198.51.100.";
  private static final int ETHERNET_BYTES = 14;
  private static final int IP_BYTES = 20;
  private static final int UDP_BYTES = 8;
  private static final int TCP_WINDOW_OFFSET = 14;
  private static final int IPIP = 4;
  private static final int TCP = 6;
  private static final int UDP = 17;
  private static final long LAN_NANOS = MILLI / 10;
  private static final long TIME_LIMIT_NANOS = 600 * SECOND;

  final EventQueue time;
  final HistorySetup setup;
  final HistoryDirector a;
  final HistoryDirector b;
  final HistoryJudge judge;

  /** Where the clients' router sends its packets; null if it spreads them over both directors. */
  @Nullable HistoryDirector clientsUse;

  HistoryDirector serversUse;

  /** Whether the directors cannot reach each other. */
  boolean cut;

  private final Map<Integer, EchoServer> servers = new HashMap<>();
  private final Map<String, Long> distances = new HashMap<>();
  private final Map<List<?>, ModelConnection> byPort = new HashMap<>();
  private final Map<List<?>, ClientEnd> portUsers = new HashMap<>();

  /** The clients whose last SYN came to its server from the SYN proxy, and so has a local port. */
  private final Set<ClientEnd> proxied = new HashSet<>();

  /** The client whose segment a director is processing. */
  private @Nullable ClientEnd sender;

  private boolean senderOpens;
  private int senderAcknowledges;
  private int busyPorts;
  private boolean disturbed = true;
  private long calmSince;

  History(long seed, List<HistoryHost> hosts, Set<Trait> allowed, boolean logs) {
    time = new EventQueue(seed, logs);
    setup = new HistorySetup(seed, time, allowed);
    a = new HistoryDirector(this, hosts.getFirst(), "a");
    b = new HistoryDirector(this, hosts.getLast(), "b");
    clientsUse = setup.has(Trait.BOTH_ACTIVE) ? null : a;
    serversUse = a;
    judge = new HistoryJudge(time, setup);
    long retry = setup.isCrowded ? SECOND - MILLI : SECOND;
    SERVERS.forEach(n -> servers.put(n, new EchoServer(time, n, retry, this::fromServer)));
  }

  /** Returns whether the events are long over, so that only a few connections can still hang. */
  boolean isAfterEvents() {
    return !disturbed && time.now() > calmSince + 5 * SECOND;
  }

  /** Plays the history to its end, after which {@link #judge} has the results. */
  void play() {
    try {
      a.boot(0);
      b.boot(0);
      a.setMaster(true);
      b.setMaster(setup.has(Trait.BOTH_ACTIVE));
      a.lastDaemon().start();
      b.lastDaemon().start();
      time.runUntil(() -> time.now() > SECOND);
      for (int i = 1; i <= CLIENTS; i++) {
        startClient(CLIENT_NETWORK + i);
        if (setup.has(Trait.UDP)) {
          int client = i;
          time.after(time.random.nextLong(3 * SECOND), () -> sendDatagrams(client));
        }
      }
      new HistoryEvents(this)
          .play(() -> {
            disturbed = false;
            calmSince = time.now();
          });
      time.runUntil(() -> (!disturbed && busyPorts == 0) || time.now() > TIME_LIMIT_NANOS);
      if (disturbed || busyPorts > 0) {
        throw new AssertionError("the history does not end");
      }
      long quietAt = time.now() + 5 * SECOND;
      time.runUntil(() -> time.now() > quietAt);
      judge.judge(a, b);
    } finally {
      a.powerOff();
      b.powerOff();
    }
  }

  HistoryDirector other(HistoryDirector one) {
    return one.equals(a) ? b : a;
  }

  private void startClient(String client) {
    distances.put(client, time.upTo(50 * MILLI));
    for (int port = 4000; port <= (time.chance(30) ? 5000 : 4000); port += 1000) {
      int first = port;
      busyPorts++;
      time.after(time.random.nextLong(SECOND), () -> connect(client, first));
    }
  }

  private void connect(String client, int port) {
    Ending ending =
        disturbed
            ? time.pick(Ending.CLIENT_CLOSES, Ending.SERVER_CLOSES, Ending.HALF_CLOSE, Ending.RESET)
            : time.pick(Ending.values());
    boolean last = !disturbed;
    int nextPort = setup.has(Trait.REUSED_PORTS) && time.chance(80) ? port : port + 1;
    int toPort =
        setup.has(Trait.MANY_PORTS)
            ? time.pick(80, 443) + (setup.usesNewPorts ? judge.connections() : 0)
            : 80;
    var connection =
        new ModelConnection(
            time,
            new Segment(client, port, VIP, toPort, 0, 0, 0, RecordRig.NONE, RecordRig.NONE),
            ending,
            this::fromClient,
            last
                ? () -> busyPorts--
                : () -> time.after(time.upTo(5 * SECOND), () -> connect(client, nextPort)));
    byPort.put(List.of(client, port, toPort), connection);
    judge.onOpened(connection);
    connection.socket.connect();
  }

  /** A server recognizes the flow by the length of its datagrams. */
  private void sendDatagrams(int client) {
    String from = CLIENT_NETWORK + client;
    byte[] packet = Ip4.packet(from, VIP, UDP, Ip4.udp(from, 4000, VIP, 80, client, true));
    directorFor(from, 4000).receive(packet, () -> "a datagram of " + from + ":4000", setup.hook);
    if (disturbed) {
      time.after(100 * MILLI + time.random.nextLong(400 * MILLI), () -> sendDatagrams(client));
    }
  }

  private HistoryDirector directorFor(String client, int port) {
    return clientsUse != null ? clientsUse : (client.hashCode() + port) % 2 == 0 ? a : b;
  }

  /** Nobody repeats a reset, so no director could make up for a lost one. */
  private boolean isLost(Segment s) {
    boolean lost =
        setup.has(Trait.LOST_PACKETS)
            && !ModelTcp.has(s, Frame.RST)
            && time.chance(s.flags() == (Frame.SYN | Frame.ACK) ? 15 : 2);
    if (lost) {
      time.note(() -> "    the network loses " + describe(s));
    }
    return lost;
  }

  private void fromClient(Segment out) {
    if (isLost(out)) {
      return;
    }
    ModelConnection c = byPort.get(List.of(out.from(), out.port(), out.toPort()));
    time.after(
        distances.get(out.from()),
        () -> {
          HistoryDirector director = directorFor(out.from(), out.port());
          // Behind the SYN proxy, only data shows that the server has answered.
          if (c != null
              && !(setup.hasSynProxy()
                  && out.flags() == Frame.ACK
                  && out.data().length == 0
                  && c.server == 0)) {
            c.onArrival(director, out);
          }
          send(director, out);
        });
  }

  private void fromServer(Segment out) {
    if (setup.method.translates()) {
      ModelConnection c = byPort.get(List.of(out.to(), out.toPort(), out.port()));
      if (c != null) {
        c.lastSentAt = time.now();
      }
      HistoryDirector owner = out.to().equals(a.host.address) ? a : b;
      time.after(LAN_NANOS, () -> send(setup.has(Trait.BOTH_ACTIVE) ? owner : serversUse, out));
    } else {
      toClient(out);
    }
  }

  private void send(HistoryDirector to, Segment in) {
    sender = in.to().equals(VIP) ? new ClientEnd(in.from(), in.port()) : null;
    senderOpens = in.flags() == Frame.SYN;
    senderAcknowledges = (int) in.acknowledges();
    if (in.flags() == (Frame.SYN | Frame.ACK)) {
      onSynAck(in);
    }
    boolean passed = to.receive(in.packet(), () -> describe(in), setup.hook);
    sender = null;
    boolean own = List.of(VIP, LOCAL_ADDRESS, to.host.address).contains(in.to());
    if (passed && own && to.isMaster() && !ModelTcp.has(in, Frame.RST)) {
      ModelConnection c =
          connection(portUsers.get(List.of(in.to(), in.toPort(), in.from(), in.port())), in.port());
      if (c != null) {
        c.serverResetAt = Math.min(c.serverResetAt, time.now());
      }
      // A closed entry yields its slot to a peer's open connection, and no report says so.
      if (c != null && c.closedAt < time.now() && ModelTcp.has(in, Frame.FIN)) {
        judge.events.onPortConflict(c.clientEnd(), c.clientEnd());
      }
      deliver(ModelTcp.resetFor(in), 0);
    }
  }

  private void onSynAck(Segment in) {
    ClientEnd client =
        portUsers.getOrDefault(
            List.of(in.to(), in.toPort(), in.from(), in.port()),
            new ClientEnd(in.to(), in.toPort()));
    ModelConnection c = connection(client, in.port());
    if (c != null) {
      c.lastSynAckAt = time.now();
    }
  }

  private @Nullable ModelConnection connection(@Nullable ClientEnd client, int toPort) {
    return client == null ? null : byPort.get(List.of(client.address(), client.port(), toPort));
  }

  private void toClient(Segment in) {
    if (isLost(in)) {
      return;
    }
    time.after(
        distances.get(in.to()),
        () -> {
          time.note(() -> "    client gets " + describe(in));
          ModelConnection c = byPort.get(List.of(in.to(), in.toPort(), in.port()));
          if (c != null && c.socket.exists()) {
            c.socket.receive(in);
          } else if (!ModelTcp.has(in, Frame.RST)) {
            fromClient(ModelTcp.resetFor(in));
          }
        });
  }

  private void toServer(int number, Segment in) {
    if (isLost(in)) {
      return;
    }
    time.after(
        LAN_NANOS,
        () -> {
          time.note(() -> "    server " + number + " gets " + describe(in));
          servers.get(number).receive(in);
        });
  }

  /** Carries a frame that a director has sent. */
  void route(HistoryDirector from, byte[] frame) {
    route(from, Arrays.copyOfRange(frame, ETHERNET_BYTES, frame.length), frame[5]);
  }

  private void route(HistoryDirector from, byte[] ip, int server) {
    byte[] payload = Arrays.copyOfRange(ip, IP_BYTES, ip.length);
    ByteBuffer ports = ByteBuffer.wrap(payload);
    if (ip[9] == TCP) {
      Segment s = Segment.of(ip);
      boolean noWindow = ports.getShort(TCP_WINDOW_OFFSET) == 0;
      int flags = s.flags() | (noWindow ? ModelTcp.NO_WINDOW : 0);
      if (sender != null && s.flags() == Frame.SYN) {
        onSyn(s, sender);
      }
      ModelConnection c = connection(sender, s.toPort());
      if (c != null && s.flags() == Frame.SYN) {
        c.scheduledAt.putIfAbsent(serverOf(s, server), time.now());
      }
      // A closed copy goes without its port if the slot is taken, and no report says so.
      if (c != null && c.closedAt < time.now() && hasLostItsPort(s)) {
        judge.events.onPortConflict(c.clientEnd(), c.clientEnd());
      }
      if (c != null && c.establishedAt < time.now() && ModelTcp.has(s, Frame.ACK)) {
        c.acknowledgedAt = Math.min(c.acknowledgedAt, time.now());
      }
      deliver(s.next(s.sequence(), s.acknowledges(), flags, s.data()), server);
    } else if (ip[9] == IPIP) {
      route(from, payload, ip[19]);
    } else if (ip[9] == UDP && ports.getShort(2) == SYNC_PORT) {
      sendRecord(other(from), Arrays.copyOfRange(payload, UDP_BYTES, payload.length));
    } else if (ip[9] == UDP) {
      judge.onDatagram(CLIENT_NETWORK + (payload.length - UDP_BYTES), server, ports.getChar(0));
    } else {
      throw new AssertionError(from + " has sent IP protocol " + ip[9]);
    }
  }

  /** With NAT, the port only holds the SYN proxy's offsets. */
  private boolean hasLostItsPort(Segment s) {
    return setup.method == ForwardingMethod.FULLNAT
        ? !portUsers.containsKey(List.of(s.from(), s.port(), s.to(), s.toPort()))
        : proxied.contains(sender)
            && ModelTcp.has(s, Frame.FIN)
            && (int) s.acknowledges() == senderAcknowledges;
  }

  private void onSyn(Segment syn, ClientEnd client) {
    if (setup.method == ForwardingMethod.FULLNAT) {
      onLocalPort(List.of(syn.from(), syn.port(), syn.to(), syn.toPort()), client);
    } else {
      boolean _ = senderOpens ? proxied.remove(client) : proxied.add(client);
    }
  }

  /** A history is too short for one director to use a local port twice. */
  private void onLocalPort(List<?> ends, ClientEnd client) {
    ClientEnd before = portUsers.put(ends, client);
    if (before != null && !before.equals(client)) {
      judge.events.onPortConflict(before, client);
      judge.events.onPortConflict(client, before);
    }
  }

  /**
   * A live or half-closed entry loses its local port only if another connection has taken the slot.
   * With many ports, an end may also be sent ahead of its port.
   */
  void onCopy(SyncedConnection c) {
    // No packet shows the ports that the SYN proxy has with NAT.
    if (setup.method == ForwardingMethod.NAT
        && c.detail() instanceof SyncedConnection.LocalPort p) {
      onLocalPort(List.of(p.address(), p.port(), c.server().real(), p.serverPort()), endOf(c));
    }
    if ((setup.method == ForwardingMethod.FULLNAT || proxied.contains(endOf(c)))
        && !(c.detail() instanceof SyncedConnection.LocalPort)
        && (c.state() == ConnectionState.CLOSE_WAIT
            || (c.state() == ConnectionState.FIN_WAIT && !setup.has(Trait.MANY_PORTS))
            || c.state().isHandshake()
            || c.idle() < 0)) {
      judge.events.onPortConflict(endOf(c), endOf(c));
    }
  }

  /** Carries a director's probe of an entry that blocks a SYN. */
  void send(TcpAckProbe probe) {
    String from = probe.local().getAddress().getHostAddress();
    String to = probe.peer().getAddress().getHostAddress();
    int port = probe.local().getPort();
    int toPort = probe.peer().getPort();
    deliver(
        new Segment(from, port, to, toPort, 0, 0, Frame.ACK, RecordRig.NONE, RecordRig.NONE), 0);
  }

  private void deliver(Segment segment, int mac) {
    if (segment.to().startsWith(CLIENT_NETWORK)) {
      toClient(segment);
    } else {
      toServer(serverOf(segment, mac), segment);
    }
  }

  private static int serverOf(Segment segment, int mac) {
    return segment.to().equals(VIP) ? mac : Rig.ip(segment.to()).getAddress()[3];
  }

  private void sendRecord(HistoryDirector to, byte[] payload) {
    boolean hostile = setup.has(Trait.LOST_RECORDS);
    int copies = cut ? 0 : !hostile ? 1 : time.chance(10) ? 0 : time.chance(10) ? 2 : 1;
    long sentAt = time.now();
    SyncedConnection c =
        Objects.requireNonNull(SyncRecord.of(ByteBuffer.wrap(payload)))
            .connection(0, new SyncRecordServerCache());
    if (c != null) {
      judge.events.onRecordSent(endOf(c), c.stamp());
    }
    for (int i = 0; i < copies; i++) {
      time.after(
          hostile && time.chance(20) ? time.upTo(500 * MILLI) : LAN_NANOS,
          () -> {
            if (to.daemon != null && !cut) {
              to.daemon.onDatagram(payload, sentAt);
            }
          });
    }
  }

  long linkDelay() {
    return setup.has(Trait.SLOW_LINK) && time.chance(30) ? time.upTo(500 * MILLI) : LAN_NANOS;
  }

  static ClientEnd endOf(SyncedConnection c) {
    return new ClientEnd(
        CLIENT_NETWORK + (c.clientLow() & 0xff), c.clientPort(), c.server().service().protocol());
  }

  /** Leaves out the sequence numbers, because the planes add random offsets to some. */
  static String describe(Segment s) {
    var flags = new StringBuilder();
    for (int bit : List.of(Frame.SYN, Frame.FIN, Frame.RST, Frame.ACK)) {
      flags.append(ModelTcp.has(s, bit) ? "FSRP.".charAt(Integer.numberOfTrailingZeros(bit)) : "");
    }
    return "%s:%d > %s:%d [%s] %d"
        .formatted(s.from(), s.port(), s.to(), s.toPort(), flags, s.data().length);
  }
}
