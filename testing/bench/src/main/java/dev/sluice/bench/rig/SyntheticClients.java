package dev.sluice.bench.rig;

import dev.sluice.lab.Await;
import dev.sluice.lab.Lab;
import dev.sluice.lab.LabDirector;
import dev.sluice.lab.LenientJson;
import dev.sluice.lab.VirtualSwitch;
import dev.sluice.linux.NetworkNamespace;
import dev.sluice.linux.socket.PacketSocket;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.net.InetAddress;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Collectors;

/**
 * A load generator that fakes TCP connections or UDP flows to a VIP at a constant rate. A thread of
 * its own writes raw frames straight into a director's switch port, and ignores replies. The load
 * therefore costs little beyond the director's own work.
 */
public final class SyntheticClients implements AutoCloseable {
  /** The addresses of the clients. */
  public static final String NETWORK = "100.64.0.0/10";

  private static final int FIN = 0x01;
  private static final int SYN = 0x02;
  private static final int ACK = 0x10;
  private static final int IP = 14;
  private static final int TRANSPORT = 34;
  private static final int LENGTH = 54;

  /** The network has room for four million clients. */
  private static final int FIRST_CLIENT = 0x64400001;

  private static final int SCANNED_PORTS = 1024;
  private static final long BATCH_NANOS = 10_000_000;

  /** What each client does. */
  public enum Kind {
    /** Opens a TCP connection, and closes it a second later. */
    SHORT_TCP,
    /** Opens a TCP connection, and leaves it open. */
    OPEN_TCP,
    /** Sends only a SYN, as a forged client does. */
    SYN,
    /** Sends only a SYN, each time to the next of the 1,024 ports from the load's port on. */
    PORT_SCAN,
    /** Sends one datagram. */
    UDP
  }

  /**
   * The traffic to one port.
   *
   * @param addresses the number of client addresses that are used in rotation; each rotation uses a
   *     new source port
   */
  public record Load(Kind kind, int port, int perSecond, long connections, int addresses) {}

  private record SwitchPort(int ifindex, long mac) {
    static SwitchPort of(LabDirector director) {
      LenientJson link =
          LenientJson.parse(director.host().ip("-j", "link", "show", "eth0")).items().getFirst();
      return new SwitchPort(
          (int) link.get("link_index").number(),
          Long.parseLong(link.get("address").text().replace(":", ""), 16));
    }
  }

  private final Load load;
  private final byte[] vip;
  private final PacketSocket socket;
  private final Map<LabDirector, SwitchPort> ports;
  private final MemorySegment memory = Arena.ofAuto().allocate(LENGTH);
  private final ByteBuffer frame = memory.asByteBuffer();
  private final Thread thread = Thread.ofPlatform().name("clients").daemon().unstarted(this::run);
  private volatile SwitchPort target;
  private volatile long opened;

  /** Starts sending to {@link DaemonPair#LOAD_VIP} at the pair's director a. */
  public SyntheticClients(DaemonPair pair, Load load) {
    this(pair.lan, List.of(pair.a, pair.b), DaemonPair.LOAD_VIP, load);
  }

  /** Starts sending to the first of these directors, whose eth0 is joined to the switch. */
  public SyntheticClients(VirtualSwitch lan, List<LabDirector> directors, String vip, Load load) {
    this.load = load;
    this.vip = InetAddress.ofLiteral(vip).getAddress();
    this.ports = directors.stream().collect(Collectors.toMap(each -> each, SwitchPort::of));
    this.target = Objects.requireNonNull(ports.get(directors.getFirst()));
    try {
      this.socket = NetworkNamespace.in(lan.namespaceFile(), PacketSocket::open);
    } catch (Exception e) {
      throw new IllegalStateException("cannot open a packet socket on the lab's switch", e);
    }
    thread.start();
  }

  /** Sends to this director from now on. */
  public void sendTo(LabDirector director) {
    target = Objects.requireNonNull(ports.get(director));
  }

  /** The number of connections opened so far. */
  public long opened() {
    return opened;
  }

  /** Whether all frames have been sent. */
  public boolean isDone() {
    return !thread.isAlive();
  }

  private void run() {
    long lifetime = load.kind() == Kind.SHORT_TCP ? load.perSecond() : 0;
    long begin = System.nanoTime();
    for (long n = 0; n - lifetime < load.connections() && !thread.isInterrupted(); n++) {
      while (BenchRun.millisSince(begin) * load.perSecond() < n * 1e3) {
        LockSupport.parkNanos(BATCH_NANOS);
      }
      if (n < load.connections()) {
        send(n, SYN);
        if (load.kind() == Kind.SHORT_TCP || load.kind() == Kind.OPEN_TCP) {
          send(n, ACK);
        }
        opened = n + 1;
      }
      if (lifetime > 0 && n >= lifetime) {
        send(n - lifetime, FIN | ACK);
      }
    }
  }

  private void send(long connection, int tcpFlags) {
    SwitchPort to = target;
    boolean udp = load.kind() == Kind.UDP;
    byte protocol = (byte) (udp ? 17 : 6);
    frame.clear().putShort((short) (to.mac() >> 32)).putInt((int) to.mac());
    frame.putShort((short) 0x0200).putInt(0x99).putShort((short) 0x0800);
    frame.putInt(0x45000000 | (LENGTH - IP)).putInt(0).put((byte) 64).put(protocol);
    frame.putShort((short) 0).putInt(FIRST_CLIENT + (int) (connection % load.addresses())).put(vip);
    frame.putShort(IP + 10, checksum(IP, TRANSPORT, 0));
    frame.putShort((short) (1024 + connection / load.addresses() % 64_000));
    long portOffset = load.kind() == Kind.PORT_SCAN ? connection % SCANNED_PORTS : 0;
    frame.putShort((short) (load.port() + portOffset));
    if (udp) {
      frame.putShort((short) (LENGTH - TRANSPORT));
    } else {
      int sequence = tcpFlags == SYN ? 0 : 1;
      frame.putInt(sequence).putInt(sequence).put((byte) 0x50).put((byte) tcpFlags);
      frame.putShort((short) 0xffff).putInt(0);
      frame.putShort(TRANSPORT + 16, checksum(IP + 12, LENGTH, protocol + LENGTH - TRANSPORT));
    }
    // The measurements count what the director has received.
    int _ = socket.send(to.ifindex(), memory, LENGTH);
  }

  private short checksum(int from, int to, int initial) {
    int sum = initial;
    for (int at = from; at < to; at += 2) {
      sum += frame.getChar(at);
    }
    sum = (sum & 0xffff) + (sum >> 16);
    return (short) ~(sum + (sum >> 16));
  }

  @Override
  public void close() {
    thread.interrupt();
    Await.until("the clients to stop", Lab.AWAIT_TIMEOUT, this::isDone);
    socket.close();
  }
}
