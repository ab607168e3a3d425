package dev.sluice.vrrp.driver;

import dev.sluice.config.model.vrrp.VrrpInstance;
import dev.sluice.linux.SyscallException;
import dev.sluice.linux.loop.EventLoop;
import dev.sluice.linux.netlink.InterfaceAddress;
import dev.sluice.linux.socket.PacketBuffer;
import dev.sluice.vrrp.VrrpCounter;
import dev.sluice.vrrp.VrrpSnapshot.Copies;
import dev.sluice.vrrp.codec.AdvertDecoder;
import dev.sluice.vrrp.codec.AdvertEncoder;
import dev.sluice.vrrp.copy.AdvertArrivals;
import dev.sluice.vrrp.copy.CopyChannel;
import dev.sluice.vrrp.copy.CopyCodec;
import dev.sluice.vrrp.copy.CopyMessage;
import dev.sluice.vrrp.copy.CopySession;
import dev.sluice.vrrp.copy.CopySettings;
import dev.sluice.vrrp.machine.MachineEvent;
import dev.sluice.vrrp.machine.VrrpTimers;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Sends a copy of each advert to the instance's peers, and passes theirs on to {@link
 * AdvertTransport} (docs/development/vrrp.md#copies-of-adverts). Runs on the VRRP thread. Messages
 * carry {@link System#nanoTime}, as the loop's time stands still during a turn.
 */
final class CopyTransport {
  /** Datagrams read from one socket in one turn: a flood must not starve the timers. */
  private static final int DATAGRAMS_PER_TURN = 64;

  /** Datagrams read before a master counts as dead: all that a socket's buffer holds. */
  private static final int DATAGRAMS_BEFORE_TIMER = 4096;

  /** Reading the key file takes a fraction of a second, unless its file system hangs. */
  private static final long KEY_TIMEOUT_NANOS = 3_000_000_000L;

  private final VrrpEngine engine;
  private final PacketBuffer in;
  private final MemorySegment out;
  private final MemorySegment ipv6Packet;
  private final AdvertDecoder decoder = new AdvertDecoder();
  private final Map<CopySocket.Path, Peer> peers = new HashMap<>();
  private final EventLoop.Timer timer;
  private CopySettings settings = CopySettings.NONE;
  private @Nullable CopySession session;
  private @Nullable CopyCodec codec;

  /** Until then the key is still being read, so no copy can be received. */
  private long awaitsKeyUntil;

  /** An instance's part in the exchange of copies. */
  static final class InstanceCopies {
    private final AdvertArrivals arrivals = new AdvertArrivals();
    private List<Peer> peers = List.of();

    /** The peer whose copy was the last advert; null: the last one arrived directly. */
    private @Nullable Peer lastFrom;

    /** The datagrams that its socket had dropped before that copy. */
    private int droppedBefore;
  }

  /** One peer on one interface, and the instances that exchange copies with it. */
  private static final class Peer {
    final CopySocket.Path path;
    final List<RunningInstance> instances = new ArrayList<>();

    /** Both are null while there is no key, or the socket cannot be opened. */
    @Nullable CopySocket socket;

    @Nullable CopyChannel channel;

    /** The turn in which its socket was last read for a timer; its instances share that. */
    long drainedAt;

    Peer(CopySocket.Path path) {
      this.path = path;
    }

    void close() {
      if (socket != null) {
        socket.close();
      }
      socket = null;
      channel = null;
    }
  }

  CopyTransport(VrrpEngine engine, Arena arena) {
    this.engine = engine;
    in = new PacketBuffer(arena, CopySocket.MAX_BYTES);
    out = arena.allocate(CopySocket.MAX_BYTES);
    ipv6Packet = arena.allocate(AdvertEncoder.IPV6_HEADER + AdvertEncoder.MAX_PACKET);
    timer = engine.loop.timer(this::sendRequests);
    awaitsKeyUntil = engine.loop.nowNanos() + KEY_TIMEOUT_NANOS;
  }

  // --- peers and keys ---------------------------------------------------------------------------

  /** Takes the settings; instances follow them when they are attached next. */
  void configure(CopySettings next) {
    settings = next;
  }

  /**
   * Takes the keys.
   *
   * @param next null: the key file cannot be used
   * @param random for the session, which begins with the first keys
   */
  void useKeys(@Nullable CopyCodec next, long random) {
    awaitsKeyUntil = Math.min(awaitsKeyUntil, engine.loop.nowNanos());
    session = session == null ? new CopySession(random) : session;
    codec = next;
    for (Peer peer : peers.values()) {
      if (next == null) {
        peer.close();
      } else if (peer.socket != null) {
        peer.socket.useKeys(next);
      }
      open(peer);
    }
  }

  /** Gives an instance the peers that its settings, its socket and its interface call for. */
  void attach(RunningInstance instance) {
    List<Peer> before = instance.copies.peers;
    List<Peer> now =
        paths(instance).stream().map(path -> peers.computeIfAbsent(path, Peer::new)).toList();
    instance.copies.peers = now;
    for (Peer peer : now) {
      if (!before.contains(peer)) {
        peer.instances.add(instance);
      }
      open(peer);
    }
    for (Peer peer : before) {
      if (!now.contains(peer) && peer.instances.remove(instance) && peer.instances.isEmpty()) {
        peers.remove(peer.path);
        peer.close();
      }
    }
  }

  private List<CopySocket.Path> paths(RunningInstance instance) {
    AdvertSocket adverts = instance.socket;
    if (adverts == null) {
      return List.of();
    }
    AdvertSocket.Key key = adverts.key;
    List<CopySocket.Path> paths = new ArrayList<>();
    for (InetAddress peer : settings.peersOf(instance.config(), a -> source(key, a) != null)) {
      InetAddress local = key.unicastSource() != null ? key.unicastSource() : source(key, peer);
      if (local != null && engine.interfaces.holders(peer).isEmpty()) {
        paths.add(new CopySocket.Path(key.ifindex(), key.device(), local, peer, settings.port()));
      }
    }
    return paths;
  }

  /** Our address in a peer's subnet on an interface, preferably the one that the peer knows. */
  private @Nullable InetAddress source(AdvertSocket.Key key, InetAddress peer) {
    Predicate<InterfaceAddress> fits =
        own -> own.usable() && own.covers(peer) && !engine.faults.isVirtual(own.address());
    return engine
        .interfaces
        .first(key.ifindex(), fits.and(own -> settings.directors().contains(own.address())))
        .or(() -> engine.interfaces.first(key.ifindex(), fits))
        .orElse(null);
  }

  private void open(Peer peer) {
    if (peer.socket != null || codec == null || session == null) {
      return;
    }
    try {
      peer.socket = new CopySocket(peer.path, codec, engine.loop, () -> onReadable(peer));
      peer.channel = new CopyChannel(session, System.nanoTime());
      timer.after(0);
    } catch (SyscallException _) {
      // The address or the interface has just gone; its return attaches the instances again.
    }
  }

  void close() {
    peers.values().forEach(Peer::close);
  }

  // --- sending ----------------------------------------------------------------------------------

  /**
   * Sends the copies of an advert.
   *
   * @param packet as the advert's socket took it: IPv4 with its header, IPv6 without
   * @param to the advert's destination: a unicast peer, or the group
   */
  void send(RunningInstance instance, MemorySegment packet, int length, InetAddress to) {
    InetAddress local = instance.local();
    if (instance.copies.peers.isEmpty() || session == null || local == null) {
      return;
    }
    VrrpInstance config = instance.config();
    MemorySegment whole = packet.asSlice(0, length);
    if (!(local instanceof Inet4Address)) {
      int hopLimit = config.unicast() ? config.transport().unicastTtl() : 255;
      whole = AdvertEncoder.withIpv6Header(whole, local, to, hopLimit, ipv6Packet);
    }
    for (Peer peer : instance.copies.peers) {
      if (peer.socket != null && (!config.unicast() || peer.path.peer().equals(to))) {
        long clock = session.nextClock(System.nanoTime());
        peer.socket.send(new CopyMessage.Copy(session.id(), clock, whole), out);
      }
    }
  }

  private void sendRequests() {
    long next = Long.MAX_VALUE;
    for (Peer peer : peers.values()) {
      if (peer.socket != null && peer.channel != null) {
        CopyMessage request = peer.channel.pollRequest(System.nanoTime());
        if (request != null) {
          peer.socket.send(request, out);
        }
        next = Math.min(next, peer.channel.deadlineNanos());
      }
    }
    if (next != Long.MAX_VALUE) {
      timer.at(next);
    }
  }

  // --- receiving --------------------------------------------------------------------------------

  private void onReadable(Peer peer) {
    engine.lifecycle.woke();
    drain(peer, DATAGRAMS_PER_TURN);
    engine.rearm();
  }

  /** Reads all copies that are waiting for an instance, before silence is judged. */
  void drain(RunningInstance instance) {
    for (Peer peer : instance.copies.peers) {
      if (peer.drainedAt != engine.loop.nowNanos()) {
        peer.drainedAt = engine.loop.nowNanos();
        drain(peer, DATAGRAMS_BEFORE_TIMER);
      }
    }
  }

  private void drain(Peer peer, int max) {
    CopySocket socket = peer.socket;
    CopyChannel channel = peer.channel;
    if (socket == null || channel == null) {
      return;
    }
    for (int i = 0; i < max && socket.receive(in); i++) {
      switch (socket.decode(in)) {
        case null -> {}
        case CopyMessage.Request request -> {
          CopyMessage reply = channel.onRequest(request, System.nanoTime());
          if (reply != null) {
            socket.send(reply, out);
          }
        }
        case CopyMessage.Reply reply -> channel.onReply(reply, in.receivedNanos());
        case CopyMessage.Copy copy -> onCopy(peer, channel, copy);
      }
    }
    if (channel.pollNewPeer() && !engine.lifecycle.isStopping()) {
      // The peer has dropped our copies so far, so each MASTER sends an advert at once.
      for (RunningInstance instance : peer.instances) {
        engine.lifecycle.dispatch(instance, new MachineEvent.NeighbourAsks());
      }
    }
    if (channel.deadlineNanos() < timer.deadlineNanos()) {
      timer.at(channel.deadlineNanos());
    }
  }

  private void onCopy(Peer peer, CopyChannel channel, CopyMessage.Copy copy) {
    if (!decoder.load(copy.packet())) {
      return;
    }
    OptionalLong due = channel.onCopy(copy, in.receivedNanos(), intervalNanos(decoder));
    RunningInstance instance = due.isEmpty() ? null : addressee(peer);
    if (instance == null) {
      return;
    }
    InstanceCopies copies = instance.copies;
    InetAddress source = decoder.source();
    long dueAt = due.getAsLong();
    if (copies.arrivals.matchCopy(source, decoder.priority(), dueAt)) {
      return;
    }
    engine.port.readWaiting(instance); // The direct advert may have arrived, but not been read.
    if (!copies.arrivals.matchCopy(source, decoder.priority(), dueAt)
        && engine.port.onCopy(instance, decoder, dueAt)) {
      copies.arrivals.onCopy(source, decoder.priority(), dueAt, intervalNanos(decoder));
      copies.lastFrom = peer;
      copies.droppedBefore = in.dropped();
      instance.count(VrrpCounter.COPY_USED);
    }
  }

  private static long intervalNanos(AdvertDecoder advert) {
    return Math.max(1, advert.intervalCentis()) * VrrpTimers.CENTISECOND;
  }

  /** The instance whose socket would have received the decoded advert; null: there is none. */
  private @Nullable RunningInstance addressee(Peer peer) {
    InetAddress destination = decoder.destination();
    for (RunningInstance instance : peer.instances) {
      AdvertSocket adverts = instance.socket;
      if (instance.config().virtualRouterId() == decoder.virtualRouterId()
          && adverts != null
          && destination.equals(
              Objects.requireNonNullElse(adverts.key.group(), adverts.key.unicastSource()))) {
        return instance;
      }
    }
    return null;
  }

  /** Whether the copy of a direct advert has been passed on already. */
  boolean isDuplicate(RunningInstance instance, AdvertDecoder advert, long arrivedNanos) {
    return !instance.copies.peers.isEmpty()
        && instance.copies.arrivals.matchDirect(advert.source(), advert.priority(), arrivedNanos);
  }

  /** Records a valid direct advert, so that its copy is dropped. */
  void onDirect(RunningInstance instance, AdvertDecoder advert, long arrivedNanos) {
    InstanceCopies copies = instance.copies;
    copies.lastFrom = null;
    if (!copies.peers.isEmpty()) {
      copies.arrivals.onDirect(
          advert.source(), advert.priority(), arrivedNanos, intervalNanos(advert));
    }
  }

  /** Whether an instance that depends on copies may have lost some to a full socket. */
  boolean hasOverflowed(RunningInstance instance) {
    Peer from = instance.copies.lastFrom;
    return from != null
        && from.socket != null
        && from.socket.dropped() != instance.copies.droppedBefore;
  }

  /** Whether an instance has not yet had the key for one advert interval since the start (V-95). */
  boolean awaitsKey(RunningInstance instance, long nowNanos) {
    return !instance.copies.peers.isEmpty()
        && nowNanos < awaitsKeyUntil + instance.config().timing().advertInterval().toNanos()
        && instance.copies.arrivals.isEmpty();
  }

  // --- reports ----------------------------------------------------------------------------------

  Copies snapshot(RunningInstance instance) {
    if (settings.port() == 0) {
      return Copies.NONE;
    }
    long now = engine.loop.nowNanos();
    List<InetAddress> answering = new ArrayList<>();
    List<InetAddress> silent = new ArrayList<>();
    for (Peer peer : instance.copies.peers) {
      boolean answers = peer.channel != null && peer.channel.isAnswering(now);
      (answers ? answering : silent).add(peer.path.peer());
    }
    return new Copies(
        obstacle(instance),
        settings.port(),
        answering,
        silent,
        instance.copies.arrivals.onlyCopiesFrom(now));
  }

  private Copies.@Nullable Obstacle obstacle(RunningInstance instance) {
    if (CopySettings.usesVirtualDevice(instance.config())) {
      return Copies.Obstacle.VIRTUAL_DEVICE;
    }
    if (instance.socket == null) {
      return Copies.Obstacle.NO_SOCKET;
    }
    if (instance.copies.peers.isEmpty()) {
      return Copies.Obstacle.OTHER_NETWORK;
    }
    return codec == null ? Copies.Obstacle.NO_KEY : null;
  }
}
