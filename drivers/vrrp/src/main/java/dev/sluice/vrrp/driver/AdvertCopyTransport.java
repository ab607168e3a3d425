package dev.sluice.vrrp.driver;

import dev.sluice.config.model.vrrp.VrrpInstance;
import dev.sluice.linux.Addresses;
import dev.sluice.linux.Errno;
import dev.sluice.linux.SyscallException;
import dev.sluice.linux.loop.EventLoop;
import dev.sluice.linux.netlink.InterfaceAddress;
import dev.sluice.linux.socket.PacketBuffer;
import dev.sluice.vrrp.VrrpCounter;
import dev.sluice.vrrp.VrrpEvent;
import dev.sluice.vrrp.VrrpSnapshot.Copies;
import dev.sluice.vrrp.codec.AdvertDecoder;
import dev.sluice.vrrp.codec.AdvertEncoder;
import dev.sluice.vrrp.copy.AdvertCopyCodec;
import dev.sluice.vrrp.copy.AdvertCopyMessage;
import dev.sluice.vrrp.copy.AdvertCopyReplayGuard;
import dev.sluice.vrrp.copy.AdvertCopySession;
import dev.sluice.vrrp.copy.AdvertCopySettings;
import dev.sluice.vrrp.copy.AdvertDeduplicator;
import dev.sluice.vrrp.machine.VrrpMachineEvent;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Exchanges advert copies with the other load balancers (directors). A copy is a VRRP advert that
 * is sent a second time, as an authenticated UDP datagram to the port on which the directors
 * replicate their connections. Copies prevent a split brain when a firewall blocks VRRP itself
 * (docs/development/vrrp.md#copies-of-adverts).
 *
 * <p>This class keeps one {@link AdvertCopySocket} for each peer and interface, and sends a copy of
 * each outgoing advert. It passes a received copy to {@link AdvertTransport}, unless the same
 * advert has already arrived directly. It also drives each peer's {@link AdvertCopyReplayGuard},
 * whose periodic requests and replies establish the peer's session (a random ID of its process) and
 * clock offset, which are needed to reject replayed or late copies.
 *
 * <p>{@link VrrpEventLoop} owns this object, and uses it only on the VRRP thread. Messages are
 * stamped with {@link System#nanoTime}, because the event loop's cached time does not advance
 * during an iteration.
 */
final class AdvertCopyTransport {
  /**
   * Limits the reads from one socket in one loop iteration, so that a flood cannot starve timers.
   */
  static final int MAX_DATAGRAMS_PER_ITERATION = 64;

  /** Limits the reads before a master is declared dead. The limit covers a full socket buffer. */
  private static final int MAX_DATAGRAMS_BEFORE_TIMEOUT = 4096;

  /**
   * How long to wait after startup for the key that signs copies. Reading the key file takes a
   * fraction of a second, unless its file system hangs.
   */
  private static final long KEY_TIMEOUT_NANOS = 3_000_000_000L;

  final SecondPathTransport secondPath;
  private final VrrpEventLoop engine;
  private final PacketBuffer receiveBuffer;
  private final MemorySegment sendBuffer;
  private final MemorySegment ipv6Packet;
  private final AdvertDecoder decoder = new AdvertDecoder();
  private final Map<AdvertCopySocket.Path, Peer> peers = new HashMap<>();
  private final EventLoop.Timer requestTimer;
  private AdvertCopySettings settings = AdvertCopySettings.NONE;
  private @Nullable AdvertCopySession session;
  private @Nullable AdvertCopyCodec codec;

  /**
   * The time at which the wait for the key ends or has ended. Without the key, no copy can be
   * received.
   */
  private long keyDeadlineNanos;

  /** The state of the exchange of copies for one instance. */
  static final class InstanceCopies {
    private final AdvertDeduplicator arrivals = new AdvertDeduplicator();
    private List<Peer> peers = List.of();

    /** The peer whose copy delivered the last advert, or null if that advert arrived directly. */
    private @Nullable Peer lastCopyPeer;

    /** The drop counter of that peer's socket when the copy arrived. */
    private int dropBaseline;
  }

  /** One peer on one interface, and the instances that exchange copies with it. */
  private static final class Peer {
    final AdvertCopySocket.Path path;
    final Ipv6CopyGuard ipv6;
    final List<RunningInstance> instances = new ArrayList<>();

    /**
     * The socket and its replay guard, {@code channel}, are null while there is no key, or the
     * socket cannot be opened.
     */
    @Nullable AdvertCopySocket socket;

    @Nullable AdvertCopyReplayGuard channel;

    /**
     * The loop time at which the socket was last drained for an expired timer. It keeps instances
     * that share this peer from draining the socket repeatedly in one iteration.
     */
    long lastDrainNanos;

    /** Whether the failure to open the socket has been reported. */
    boolean failureReported;

    Peer(VrrpEventLoop engine, AdvertCopySocket.Path path) {
      this.path = path;
      ipv6 = new Ipv6CopyGuard(engine, path);
    }

    void close() {
      if (socket != null) {
        socket.close();
      }
      socket = null;
      channel = null;
      ipv6.close();
    }
  }

  AdvertCopyTransport(VrrpEventLoop engine, Arena arena) {
    this.engine = engine;
    secondPath = new SecondPathTransport(engine);
    receiveBuffer = new PacketBuffer(arena, AdvertCopySocket.MAX_PACKET_BYTES);
    sendBuffer = arena.allocate(AdvertCopySocket.MAX_PACKET_BYTES);
    ipv6Packet = arena.allocate(AdvertEncoder.IPV6_HEADER + AdvertEncoder.MAX_PACKET);
    requestTimer = engine.loop.timer(this::sendRequests);
    keyDeadlineNanos = engine.loop.nowNanos() + KEY_TIMEOUT_NANOS;
  }

  // --- peers and keys ---------------------------------------------------------------------------

  /** Sets the configuration. It applies to an instance from the next {@link #attach} on. */
  void configure(AdvertCopySettings newSettings) {
    settings = newSettings;
  }

  AdvertCopySettings settings() {
    return settings;
  }

  /**
   * Sets the keys, and opens or closes the peers' sockets accordingly.
   *
   * @param newCodec the codec with the keys, or null if the key file cannot be used
   * @param sessionId a random ID for this process's session; only the first call uses it
   */
  void useKeys(@Nullable AdvertCopyCodec newCodec, long sessionId) {
    keyDeadlineNanos = Math.min(keyDeadlineNanos, engine.loop.nowNanos());
    session = session == null ? new AdvertCopySession(sessionId) : session;
    codec = newCodec;
    secondPath.useKeys(newCodec, session);
    for (Peer peer : peers.values()) {
      if (newCodec == null) {
        peer.close();
      } else if (peer.socket != null) {
        try {
          peer.socket.useKeys(newCodec);
        } catch (SyscallException _) {
          peer.close(); // Its filter would drop the copies that have the new keys.
        }
      }
      open(peer);
    }
  }

  /**
   * Recomputes an instance's peers from the settings, its advert socket and its interface. Opens
   * sockets for new peers, and closes the sockets that no instance uses any longer.
   */
  void attach(RunningInstance instance) {
    List<Peer> oldPeers = instance.copies.peers;
    List<Peer> newPeers =
        paths(instance).stream()
            .map(path -> peers.computeIfAbsent(path, _ -> new Peer(engine, path)))
            .toList();
    instance.copies.peers = newPeers;
    for (Peer peer : newPeers) {
      if (!oldPeers.contains(peer)) {
        peer.instances.add(instance);
      }
      open(peer);
    }
    for (Peer peer : oldPeers) {
      if (!newPeers.contains(peer) && peer.instances.remove(instance)) {
        peer.ipv6.forget(instance);
        if (peer.instances.isEmpty()) {
          peers.remove(peer.path);
          peer.close();
        }
      }
    }
  }

  private List<AdvertCopySocket.Path> paths(RunningInstance instance) {
    AdvertSocket advertSocket = instance.socket;
    if (advertSocket == null) {
      return List.of();
    }
    AdvertSocket.Key key = advertSocket.key;
    List<AdvertCopySocket.Path> paths = new ArrayList<>();
    for (InetAddress peer :
        settings.peersOf(instance.config(), a -> findSourceAddress(key, a) != null)) {
      InetAddress local =
          key.unicastSource() != null ? key.unicastSource() : findSourceAddress(key, peer);
      // The list of directors may include this host, which is recognized by having the address.
      if (local != null && engine.interfaces.assignmentsOf(peer).isEmpty()) {
        paths.add(
            new AdvertCopySocket.Path(key.ifindex(), key.device(), local, peer, settings.port()));
      }
    }
    return paths;
  }

  /**
   * Returns a non-virtual address of the interface in the peer's subnet, or null if there is none.
   * Prefers an address under which the peer knows this director.
   */
  private @Nullable InetAddress findSourceAddress(AdvertSocket.Key key, InetAddress peer) {
    Predicate<InterfaceAddress> inPeerSubnet =
        candidate ->
            candidate.usable()
                && candidate.covers(peer)
                && !engine.interfaceFaults.isVirtual(candidate.address());
    return engine
        .interfaces
        .firstAddress(
            key.ifindex(),
            inPeerSubnet.and(candidate -> settings.directors().contains(candidate.address())))
        .or(() -> engine.interfaces.firstAddress(key.ifindex(), inPeerSubnet))
        .orElse(null);
  }

  private void open(Peer peer) {
    if (peer.socket != null || codec == null || session == null) {
      return;
    }
    try {
      peer.socket = new AdvertCopySocket(peer.path, codec, engine.loop, () -> onReadable(peer));
      peer.channel = new AdvertCopyReplayGuard(session, System.nanoTime());
      requestTimer.after(0);
      peer.failureReported = false;
    } catch (SyscallException e) {
      engine.requestRepair();
      // If the address or the interface has just disappeared, the instance reports that itself.
      if (!peer.failureReported && !e.is(Errno.EADDRNOTAVAIL) && !e.is(Errno.ENODEV)) {
        peer.failureReported = true;
        String text =
            "no copies of adverts are exchanged with "
                + Addresses.text(peer.path.peer())
                + ": "
                + e.getMessage()
                + "; it is retried every second";
        engine.listener.on(new VrrpEvent.Warning("", text));
      }
    }
  }

  void close() {
    peers.values().forEach(Peer::close);
    secondPath.close();
  }

  // --- sending ----------------------------------------------------------------------------------

  /**
   * Sends a copy of an advert to the instance's peers. For unicast, only the peer to which the
   * advert is addressed gets the copy.
   *
   * @param packet the advert as written to its raw socket: with the IP header for IPv4, and without
   *     it for IPv6
   * @param to the advert's destination, which is a unicast peer or the multicast group
   */
  void send(RunningInstance instance, MemorySegment packet, int length, InetAddress to) {
    InetAddress local = instance.sourceAddress();
    if (!hasCopies(instance) || session == null || local == null) {
      return;
    }
    VrrpInstance config = instance.config();
    MemorySegment ipPacket = packet.asSlice(0, length);
    if (!(local instanceof Inet4Address)) {
      int hopLimit = config.unicast() ? config.transport().unicastTtl() : 255;
      ipPacket = AdvertEncoder.withIpv6Header(ipPacket, local, to, hopLimit, ipv6Packet);
    }
    for (Peer peer : instance.copies.peers) {
      if (peer.socket != null
          && !peer.ipv6.blocks(instance)
          && (!config.unicast() || peer.path.peer().equals(to))) {
        long clock = session.nextClock(System.nanoTime());
        peer.socket.send(new AdvertCopyMessage.Copy(session.id(), clock, ipPacket), sendBuffer);
      }
    }
    secondPath.send(instance, ipPacket, to);
  }

  private static boolean hasCopies(RunningInstance instance) {
    return !instance.copies.peers.isEmpty() || instance.config().link().secondPath() != null;
  }

  /** Sends each replay guard's request if it is due, and sets the timer for the next request. */
  private void sendRequests() {
    long nextDeadlineNanos = Long.MAX_VALUE;
    for (Peer peer : peers.values()) {
      if (peer.socket != null && peer.channel != null) {
        peer.ipv6.tick();
        AdvertCopyMessage request = peer.channel.pollRequest(System.nanoTime());
        if (request != null) {
          peer.socket.send(request, sendBuffer);
        }
        nextDeadlineNanos = Math.min(nextDeadlineNanos, peer.channel.deadlineNanos());
      }
    }
    if (nextDeadlineNanos != Long.MAX_VALUE) {
      requestTimer.at(nextDeadlineNanos);
    }
  }

  // --- receiving --------------------------------------------------------------------------------

  private void onReadable(Peer peer) {
    engine.lifecycle.checkForStall();
    drain(peer, MAX_DATAGRAMS_PER_ITERATION);
    engine.flushAndRearm();
  }

  /** Reads all queued copies from an instance's peers. Called before a master is declared dead. */
  void drain(RunningInstance instance) {
    for (Peer peer : instance.copies.peers) {
      if (peer.lastDrainNanos != engine.loop.nowNanos()) {
        peer.lastDrainNanos = engine.loop.nowNanos();
        drain(peer, MAX_DATAGRAMS_BEFORE_TIMEOUT);
      }
    }
    secondPath.drain(instance, MAX_DATAGRAMS_BEFORE_TIMEOUT);
  }

  /** Reads the adverts and copies that are queued on the instance's own interface. */
  void readPending(RunningInstance instance) {
    engine.advertTransport.readPending(instance);
    instance.copies.peers.forEach(peer -> drain(peer, MAX_DATAGRAMS_PER_ITERATION));
  }

  private void drain(Peer peer, int maxDatagrams) {
    AdvertCopySocket socket = peer.socket;
    AdvertCopyReplayGuard channel = peer.channel;
    if (socket == null || channel == null) {
      return;
    }
    for (int i = 0; i < maxDatagrams && socket.receive(receiveBuffer); i++) {
      switch (socket.decode(receiveBuffer)) {
        case null -> {}
        case AdvertCopyMessage.Request request -> {
          AdvertCopyMessage reply = channel.onRequest(request, System.nanoTime());
          if (reply != null) {
            socket.send(reply, sendBuffer);
          }
        }
        case AdvertCopyMessage.Reply reply -> channel.onReply(reply, receiveBuffer.receivedNanos());
        case AdvertCopyMessage.Copy copy -> onCopy(peer, channel, copy);
      }
    }
    if (channel.pollNewPeer() && !engine.lifecycle.isStopping()) {
      // A new process of the peer has completed the exchange, and has dropped our copies until now.
      // Make each MASTER send an advert immediately.
      for (RunningInstance instance : peer.instances) {
        engine.lifecycle.dispatch(instance, new VrrpMachineEvent.AdvertRequested());
      }
    }
    if (channel.deadlineNanos() < requestTimer.deadlineNanos()) {
      requestTimer.at(channel.deadlineNanos());
    }
  }

  /**
   * Passes on the advert in a copy, unless the replay guard rejects the copy or it is a duplicate.
   */
  private void onCopy(Peer peer, AdvertCopyReplayGuard channel, AdvertCopyMessage.Copy copy) {
    if (!decoder.load(copy.packet())) {
      return;
    }
    OptionalLong arrival =
        channel.onCopy(copy, receiveBuffer.receivedNanos(), CopiedAdvert.intervalNanos(decoder));
    RunningInstance instance =
        arrival.isEmpty() ? null : CopiedAdvert.findRecipient(peer.instances, decoder);
    if (instance == null) {
      return;
    }
    InstanceCopies copies = instance.copies;
    InetAddress source = decoder.source();
    long arrivalNanos = arrival.getAsLong();
    boolean alone = !copies.arrivals.matchCopy(source, decoder.priority(), arrivalNanos);
    if (alone) {
      // The direct advert may be queued but still unread.
      engine.advertTransport.readPending(instance);
      alone = !copies.arrivals.matchCopy(source, decoder.priority(), arrivalNanos);
    }
    peer.ipv6.onCopy(instance, source, alone, CopiedAdvert.intervalNanos(decoder));
    if (alone
        && !peer.ipv6.blocks(instance)
        && (instance.secondPath.arrivals.matchDirect(source, decoder.priority(), arrivalNanos)
            || deliver(instance, arrivalNanos))) {
      copies.arrivals.onCopy(
          source, decoder.priority(), arrivalNanos, CopiedAdvert.intervalNanos(decoder));
      copies.lastCopyPeer = peer;
      copies.dropBaseline = receiveBuffer.dropped();
      instance.count(VrrpCounter.COPY_USED);
      engine.lifecycle.setOnlyCopies(instance, copies.arrivals.hasOnlyCopies(arrivalNanos));
    }
  }

  private boolean deliver(RunningInstance instance, long arrivalNanos) {
    boolean valid = engine.advertTransport.onCopy(instance, decoder, arrivalNanos);
    if (valid) {
      instance.secondPath.onDirect(decoder, arrivalNanos);
    }
    return valid;
  }

  /** Returns whether a directly received advert has already been delivered through its copy. */
  boolean isDuplicate(RunningInstance instance, AdvertDecoder advert, long arrivedNanos) {
    InetAddress source = advert.source();
    if (instance.copies.arrivals.matchDirect(source, advert.priority(), arrivedNanos)) {
      return true;
    }
    boolean matched =
        instance.secondPath.arrivals.matchDirect(source, advert.priority(), arrivedNanos);
    if (matched) {
      recordDirect(instance, advert, arrivedNanos); // The copy over UDP is a duplicate, too.
    }
    return matched;
  }

  /** Records a valid direct advert, so that its copy is dropped as a duplicate. */
  void onDirectAdvert(RunningInstance instance, AdvertDecoder advert, long arrivedNanos) {
    instance.secondPath.onDirect(advert, arrivedNanos);
    recordDirect(instance, advert, arrivedNanos);
  }

  private void recordDirect(RunningInstance instance, AdvertDecoder advert, long arrivedNanos) {
    InstanceCopies copies = instance.copies;
    copies.lastCopyPeer = null;
    copies.peers.forEach(peer -> peer.ipv6.onDirectAdvert(instance, advert.source()));
    if (!copies.peers.isEmpty()) {
      copies.arrivals.onDirect(
          advert.source(), advert.priority(), arrivedNanos, CopiedAdvert.intervalNanos(advert));
    }
    engine.lifecycle.setOnlyCopies(
        instance, !copies.peers.isEmpty() && copies.arrivals.hasOnlyCopies(arrivedNanos));
  }

  /**
   * Returns whether the instance's last advert came as a copy, and the socket that received the
   * copy has dropped datagrams since then.
   */
  boolean hasOverflowed(RunningInstance instance) {
    Peer from = instance.copies.lastCopyPeer;
    return from != null
        && from.socket != null
        && from.socket.dropped() != instance.copies.dropBaseline;
  }

  /**
   * Returns whether a backup must not take over yet, because the master's adverts may be arriving
   * as copies that cannot be verified. That is so after startup, until the key has been available
   * for one advert interval (V-95). An instance that has received a valid advert does not wait for
   * the key.
   */
  boolean isAwaitingKey(RunningInstance instance, long nowNanos) {
    return hasCopies(instance)
        && nowNanos < keyDeadlineNanos + instance.config().timing().advertInterval().toNanos()
        && instance.copies.arrivals.isEmpty();
  }

  /** Returns whether the first key may still come. No backup takes over meanwhile (V-95). */
  boolean isReadingKey() {
    return engine.loop.nowNanos() < keyDeadlineNanos;
  }

  // --- reports ----------------------------------------------------------------------------------

  /** Returns whether a peer answers the requests over UDP. */
  boolean isAnswering(InetAddress address) {
    long now = System.nanoTime();
    return peers.values().stream()
        .filter(peer -> peer.path.peer().equals(address))
        .anyMatch(peer -> peer.channel != null && peer.channel.isAnswering(now));
  }

  Copies snapshot(RunningInstance instance) {
    if (settings.port() == 0) {
      return Copies.NONE;
    }
    long now = engine.loop.nowNanos();
    List<InetAddress> responding = new ArrayList<>();
    List<InetAddress> unresponsive = new ArrayList<>();
    for (Peer peer : instance.copies.peers) {
      boolean responds = peer.channel != null && peer.channel.isAnswering(now);
      (responds ? responding : unresponsive).add(peer.path.peer());
    }
    return new Copies(
        disabledReason(instance),
        settings.port(),
        responding,
        unresponsive,
        instance.copies.arrivals.onlyCopiesFrom(now),
        secondPath.snapshot(instance));
  }

  /** Returns why the instance cannot exchange copies, or null if it can. */
  private Copies.@Nullable UnavailableReason disabledReason(RunningInstance instance) {
    if (AdvertCopySettings.usesVirtualDevice(instance.config())) {
      return Copies.UnavailableReason.VIRTUAL_DEVICE;
    }
    if (instance.socket == null) {
      return Copies.UnavailableReason.NO_SOCKET;
    }
    if (instance.copies.peers.isEmpty()) {
      return Copies.UnavailableReason.OTHER_NETWORK;
    }
    return codec == null ? Copies.UnavailableReason.NO_KEY : null;
  }
}
