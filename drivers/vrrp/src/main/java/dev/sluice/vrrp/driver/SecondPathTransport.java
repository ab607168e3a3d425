package dev.sluice.vrrp.driver;

import dev.sluice.config.model.address.VirtualAddress;
import dev.sluice.config.model.vrrp.VrrpInstance;
import dev.sluice.linux.MacAddress;
import dev.sluice.linux.SyscallException;
import dev.sluice.linux.loop.EventLoop;
import dev.sluice.linux.netlink.Link;
import dev.sluice.vrrp.VrrpCounter;
import dev.sluice.vrrp.VrrpSnapshot;
import dev.sluice.vrrp.VrrpState;
import dev.sluice.vrrp.codec.AdvertDecoder;
import dev.sluice.vrrp.copy.AdvertCopyCodec;
import dev.sluice.vrrp.copy.AdvertCopyMessage;
import dev.sluice.vrrp.copy.AdvertCopyMessage.Fitness;
import dev.sluice.vrrp.copy.AdvertCopyReplayGuard;
import dev.sluice.vrrp.copy.AdvertCopySession;
import dev.sluice.vrrp.copy.AdvertCopySettings;
import dev.sluice.vrrp.copy.AdvertDeduplicator;
import dev.sluice.vrrp.copy.SecondPathProofs;
import dev.sluice.vrrp.copy.SecondPathRule;
import dev.sluice.vrrp.copy.SecondPathRule.Verdict;
import dev.sluice.vrrp.machine.VrrpMachineEvent;
import dev.sluice.vrrp.machine.VrrpTimers;
import java.lang.foreign.MemorySegment;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/**
 * Runs the <em>second path</em>: copies of adverts on the network of the VIPs, for instances whose
 * adverts use another interface (docs/development/vrrp.md#the-second-path). The keys, the session
 * and the rules against replays and duplicates are those of all copies. {@link SecondPathRule}
 * decides what the failure of the adverts' interface means.
 *
 * <p>{@link AdvertCopyTransport} owns this object, and uses it only on the VRRP thread.
 */
final class SecondPathTransport {
  /** The most that a frame needs besides an advert's addresses: all headers and signatures. */
  private static final int MAX_OVERHEAD_BYTES = 160;

  private final VrrpEventLoop engine;
  private final AdvertDecoder decoder = new AdvertDecoder();
  private final Map<SecondPathSocket.Path, Peer> peers = new HashMap<>();
  private final EventLoop.Timer timer;
  final SecondPathProofs proofs;
  private @Nullable AdvertCopySession session;
  private @Nullable AdvertCopyCodec codec;

  /** The state of the second path of one instance. */
  static final class InstancePath {
    /** Treats all that arrives on the adverts' interface as direct, also the copies over UDP. */
    final AdvertDeduplicator arrivals = new AdvertDeduplicator();

    private final SecondPathRule rule = new SecondPathRule(System.nanoTime());
    private List<Peer> peers = List.of();

    /** The VIP for which ARP probes ask, or null if the instance has none with IPv4. */
    private @Nullable Inet4Address vip;

    /** The verdict from which the instance's faults were last computed. */
    private Verdict applied = Verdict.LINKED;

    /** Records an advert from the adverts' interface, so that its copy here is a duplicate. */
    void onDirect(AdvertDecoder advert, long arrivedNanos) {
      if (!peers.isEmpty()) {
        arrivals.onDirect(
            advert.source(), advert.priority(), arrivedNanos, CopiedAdvert.intervalNanos(advert));
      }
    }

    /** Returns whether the election continues although the adverts' interface has failed. */
    boolean replacesLink() {
      return applied == Verdict.CONTINUES;
    }
  }

  /** One peer on one interface, and the instances whose second path leads to it. */
  private static final class Peer {
    final SecondPathSocket.Path path;
    final List<RunningInstance> instances = new ArrayList<>();
    @Nullable Channel channel;

    /** The source of the peer's last valid reply, or null before the first one. */
    @Nullable MacAddress mac;

    Peer(SecondPathSocket.Path path) {
      this.path = path;
    }

    boolean isAnswering() {
      return channel != null && channel.guard.isAnswering(System.nanoTime());
    }

    void close() {
      if (channel != null) {
        channel.socket.close();
      }
      channel = null;
    }
  }

  private record Channel(SecondPathSocket socket, AdvertCopyReplayGuard guard) {}

  SecondPathTransport(VrrpEventLoop engine) {
    this.engine = engine;
    timer = engine.loop.timer(this::onTimer);
    proofs = new SecondPathProofs(engine.listener::onSecondPathProofs);
  }

  // --- peers, keys and faults -------------------------------------------------------------------

  void useKeys(@Nullable AdvertCopyCodec newCodec, AdvertCopySession newSession) {
    codec = newCodec;
    session = newSession;
    peers.values().forEach(newCodec == null ? Peer::close : this::open);
  }

  /** Recomputes an instance's peers, and opens or closes their sockets. */
  private void attach(RunningInstance instance) {
    InstancePath state = instance.secondPath;
    List<Peer> oldPeers = state.peers;
    state.peers =
        paths(instance, engine.copyTransport.settings()).stream()
            .map(path -> peers.computeIfAbsent(path, Peer::new))
            .toList();
    Inet4Address oldVip = state.vip;
    state.vip = state.peers.isEmpty() ? null : firstIpv4Vip(instance.config());
    for (Peer peer : state.peers) {
      boolean added = !oldPeers.contains(peer) && peer.instances.add(instance);
      if (added || peer.channel == null || !Objects.equals(oldVip, state.vip)) {
        open(peer);
      }
    }
    for (Peer peer : oldPeers) {
      if (!state.peers.contains(peer)) {
        detach(instance, peer);
      }
    }
  }

  /** Forgets an instance that has been removed. */
  void detach(RunningInstance instance) {
    instance.secondPath.peers.forEach(peer -> detach(instance, peer));
    instance.secondPath.peers = List.of();
  }

  private void detach(RunningInstance instance, Peer peer) {
    if (peer.instances.remove(instance) && peer.instances.isEmpty()) {
      peers.remove(peer.path);
      peer.close();
    }
  }

  private List<SecondPathSocket.Path> paths(RunningInstance instance, AdvertCopySettings settings) {
    VrrpInstance config = instance.config();
    String device = config.link().secondPath();
    Link link = device == null ? null : engine.interfaces.byName(device).orElse(null);
    if (link == null || link.arpType() != Link.ETHERNET) {
      return List.of();
    }
    // Requests that arrive must not vouch for copies that are too long.
    int bytes =
        config.held().addresses().stream().mapToInt(a -> a.address().getAddress().length).sum();
    return MAX_OVERHEAD_BYTES + bytes > link.mtu()
        ? List.of()
        : settings.secondPathPeersOf(config).stream()
            .map(peer ->
                new SecondPathSocket.Path(
                    link.index(), link.name(), settings.directors().getFirst(), peer))
            .toList();
  }

  private static @Nullable Inet4Address firstIpv4Vip(VrrpInstance config) {
    VirtualAddress first = config.held().addresses().getFirst();
    return first.address() instanceof Inet4Address vip ? vip : null;
  }

  /** Opens a peer's sockets if necessary, and gives them the current filters. */
  private void open(Peer peer) {
    if (codec == null || session == null) {
      return;
    }
    List<InetAddress> arpSenders = new ArrayList<>(List.of(peer.path.peer()));
    for (RunningInstance instance : peer.instances) {
      if (instance.secondPath.vip != null) {
        arpSenders.add(instance.secondPath.vip);
      }
    }
    try {
      if (peer.channel == null) {
        peer.channel =
            new Channel(
                new SecondPathSocket(peer.path, engine.loop, () -> onReadable(peer)),
                new AdvertCopyReplayGuard(session, System.nanoTime()));
        timer.after(0);
      }
      peer.channel.socket.filter(codec, arpSenders);
    } catch (SyscallException _) {
      peer.close(); // The status shows the peer as silent.
      engine.requestRepair();
    }
  }

  /**
   * Updates an instance's peers, and returns the status of its interface without the faults that
   * the second path makes up for. While the link is lost, the instance keeps its source address and
   * its socket, because some network managers remove the addresses of an interface that has no
   * carrier.
   */
  InterfaceStatus relieve(RunningInstance instance, InterfaceStatus status) {
    attach(instance);
    InstancePath state = instance.secondPath;
    InetAddress local =
        status.local() == null && instance.socket != null
            ? instance.sourceAddress()
            : status.local();
    boolean lost = !state.peers.isEmpty() && local != null && status.isLinkLost();
    state.rule.setLinkLost(lost, intervalNanos(instance), System.nanoTime());
    wakeAt(state.rule.deadlineNanos());
    state.applied = verdict(instance);
    return lost
        ? new InterfaceStatus(
            status.ifindex(),
            local,
            state.replacesLink() ? Collections.emptySortedSet() : status.faults())
        : status;
  }

  private Verdict verdict(RunningInstance instance) {
    InstancePath state = instance.secondPath;
    // A peer that has lost the VIPs' network must not take its master with it when it dies.
    boolean master =
        engine.router.has(instance.name())
            && engine.router.state(instance.name()).kind() == VrrpState.MASTER;
    // Without a socket no other master is noticed. V-95 covers the time before the key has been
    // read.
    return state.rule.verdict(
        state.peers.stream()
            .allMatch(peer ->
                (peer.channel != null || engine.copyTransport.isReadingKey())
                    && engine.interfaces.isRunning(peer.path.device())
                    && (proofs.isProven(peer.path.device(), peer.path.peer(), state.vip != null)
                        || (master && proofs.hasLapsed(peer.path.device(), peer.path.peer())))));
  }

  private void applyVerdict(RunningInstance instance) {
    if (verdict(instance) != instance.secondPath.applied) {
      engine.interfaceFaults.refresh(instance);
    }
  }

  void close() {
    peers.values().forEach(Peer::close);
  }

  // --- sending ----------------------------------------------------------------------------------

  /** Sends a copy of an advert, which has its IP header, to the peers that it is meant for. */
  void send(RunningInstance instance, MemorySegment packet, InetAddress to) {
    for (Peer peer : instance.secondPath.peers) {
      if (session != null
          && peer.mac != null
          && (!instance.config().unicast() || peer.path.peer().equals(to))) {
        Fitness fitness = instance.secondPath.rule.fitness(isIneligible(instance));
        long clock = session.nextClock(System.nanoTime());
        send(peer, new AdvertCopyMessage.Copy(session.id(), clock, packet, fitness), peer.mac);
      }
    }
  }

  private void send(Peer peer, AdvertCopyMessage message, MacAddress to) {
    MacAddress from = ownMac(peer);
    if (peer.channel != null && codec != null && from != null) {
      peer.channel.socket.send(codec, message, from, to);
    }
  }

  /** Sends an ARP probe, unless the peer answers with signed replies, which say more. */
  private void probe(Peer peer, @Nullable InetAddress target) {
    MacAddress from = ownMac(peer);
    if (peer.channel != null
        && !peer.isAnswering()
        && from != null
        && target instanceof Inet4Address address) {
      peer.channel.socket.probe(from, address);
    }
  }

  private @Nullable MacAddress ownMac(Peer peer) {
    return engine.interfaces.byIndex(peer.path.ifindex()).map(Link::mac).orElse(null);
  }

  private void onTimer() {
    engine.lifecycle.checkForStall();
    long now = System.nanoTime();
    for (Peer peer : List.copyOf(peers.values())) {
      // After a stall of this thread, queued signs of another master must come before its expiry.
      drain(peer, AdvertCopyTransport.MAX_DATAGRAMS_PER_ITERATION);
      Channel channel = peer.channel;
      AdvertCopyMessage request = channel == null ? null : channel.guard.pollRequest(now);
      if (request != null) {
        send(peer, request, MacAddress.BROADCAST);
        probe(peer, peer.path.peer());
        if (engine.copyTransport.isAnswering(peer.path.peer())) {
          proofs.onPeerRunning(peer.path.device(), peer.path.peer(), now);
        }
      }
      for (RunningInstance instance : List.copyOf(peer.instances)) {
        InstancePath state = instance.secondPath;
        if (state.rule.tick(intervalNanos(instance), now)) {
          state.peers.forEach(each -> probe(each, state.vip));
        }
        applyVerdict(instance);
        wakeAt(state.rule.deadlineNanos());
      }
      wakeAt(channel == null ? VrrpTimers.NONE : channel.guard.deadlineNanos());
    }
    engine.flushAndRearm();
  }

  private void wakeAt(long deadlineNanos) {
    if (deadlineNanos < (timer.armed() ? timer.deadlineNanos() : VrrpTimers.NONE)) {
      timer.at(deadlineNanos);
    }
  }

  // --- receiving --------------------------------------------------------------------------------

  private void onReadable(Peer peer) {
    engine.lifecycle.checkForStall();
    drain(peer, AdvertCopyTransport.MAX_DATAGRAMS_PER_ITERATION);
    engine.flushAndRearm();
  }

  /** Reads the queued frames from an instance's peers. Called before a master is declared dead. */
  void drain(RunningInstance instance, int maxFrames) {
    instance.secondPath.peers.forEach(peer -> drain(peer, maxFrames));
  }

  private void drain(Peer peer, int maxFrames) {
    Channel channel = peer.channel;
    if (channel == null || codec == null) {
      return;
    }
    channel.socket.readMessages(
        codec, maxFrames, (message, from) -> onMessage(peer, channel.guard, message, from));
    channel.socket.readArp(maxFrames, (sender, from) -> onArp(peer, sender, from));
    if (channel.guard.pollNewPeer() && !engine.lifecycle.isStopping()) {
      for (RunningInstance instance : peer.instances) {
        engine.lifecycle.dispatch(instance, new VrrpMachineEvent.AdvertRequested());
      }
    }
    wakeAt(channel.guard.deadlineNanos());
  }

  private void onMessage(
      Peer peer, AdvertCopyReplayGuard guard, AdvertCopyMessage message, MacAddress from) {
    long now = System.nanoTime();
    switch (message) {
      case AdvertCopyMessage.Request request -> {
        AdvertCopyMessage reply = guard.onRequest(request, now);
        if (reply != null) {
          send(peer, reply, from);
        }
      }
      case AdvertCopyMessage.Reply reply -> {
        if (guard.acceptReply(reply, now)) {
          peer.mac = from;
          proofs.onReply(peer.path.device(), peer.path.peer(), now);
          List.copyOf(peer.instances).forEach(this::applyVerdict);
        }
      }
      case AdvertCopyMessage.Copy copy -> {
        if (decoder.load(copy.packet())) {
          OptionalLong arrival = guard.onCopy(copy, now, CopiedAdvert.intervalNanos(decoder));
          RunningInstance instance = CopiedAdvert.findRecipient(peer.instances, decoder);
          if (arrival.isPresent() && instance != null) {
            onCopy(instance, copy.fitness(), arrival.getAsLong());
          }
        }
      }
    }
  }

  private void onCopy(RunningInstance instance, Fitness sender, long arrivalNanos) {
    InstancePath state = instance.secondPath;
    InetAddress source = decoder.source();
    int priority = decoder.priority();
    long interval = CopiedAdvert.intervalNanos(decoder);
    boolean ineligible = isIneligible(instance);
    if (sender == Fitness.LINK_LOST && state.applied == Verdict.LINKED) {
      engine.networkMonitor.readCarrier(
          instance.ifindex, carrier -> state.rule.onCarrierRead(carrier, System.nanoTime()));
    }
    boolean counts = state.rule.onCopy(sender, ineligible, priority, interval, arrivalNanos);
    applyVerdict(instance);
    if (!counts || state.arrivals.matchCopy(source, priority, arrivalNanos)) {
      return;
    }
    engine.copyTransport.readPending(instance);
    if (state.arrivals.matchCopy(source, priority, arrivalNanos)) {
      return;
    }
    if (priority != 0 && state.rule.fitness(ineligible).isWorseThan(sender)) {
      // The sender ignores our copies, so it would not yield even to a higher priority.
      engine.lifecycle.stepDown(instance.name());
    }
    if (engine.advertTransport.onCopy(instance, decoder, arrivalNanos)) {
      state.arrivals.onCopy(source, priority, arrivalNanos, interval);
      instance.count(VrrpCounter.COPY_USED);
    }
  }

  private void onArp(Peer peer, InetAddress sender, MacAddress from) {
    long now = System.nanoTime();
    if (sender.equals(peer.path.peer())) {
      proofs.onArp(peer.path.device(), sender, from, now);
    }
    if (proofs.trustsArp(peer.path.device(), peer.path.peer(), from)) {
      for (RunningInstance instance : List.copyOf(peer.instances)) {
        if (sender.equals(instance.secondPath.vip)) {
          instance.secondPath.rule.onOtherMaster(intervalNanos(instance), now);
        }
        applyVerdict(instance);
      }
    }
  }

  private boolean isIneligible(RunningInstance instance) {
    return engine.router.state(instance.name()).isIneligible();
  }

  private static long intervalNanos(RunningInstance instance) {
    return instance.config().timing().advertInterval().toNanos();
  }

  /** Returns the state of an instance's second path, or null if it has none. */
  VrrpSnapshot.@Nullable SecondPath snapshot(RunningInstance instance) {
    InstancePath state = instance.secondPath;
    return state.peers.isEmpty()
        ? null
        : new VrrpSnapshot.SecondPath(
            state.peers.getFirst().path.device(),
            state.applied,
            state.peers.stream().filter(Peer::isAnswering).map(peer -> peer.path.peer()).toList(),
            state.arrivals.onlyCopiesFrom(engine.loop.nowNanos()));
  }
}
