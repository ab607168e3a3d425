package dev.sluice.vrrp.driver;

import dev.sluice.config.model.vrrp.HmacAuthentication;
import dev.sluice.config.model.vrrp.UnicastPeer;
import dev.sluice.config.model.vrrp.VirtualMac;
import dev.sluice.linux.Addresses;
import dev.sluice.linux.Errno;
import dev.sluice.linux.SyscallException;
import dev.sluice.linux.netlink.Link;
import dev.sluice.linux.socket.PacketBuffer;
import dev.sluice.linux.socket.RawIpSocket;
import dev.sluice.vrrp.VrrpCounter;
import dev.sluice.vrrp.VrrpEvent;
import dev.sluice.vrrp.codec.AddressBits;
import dev.sluice.vrrp.codec.AdvertDecoder;
import dev.sluice.vrrp.codec.AdvertHmacAuthenticator;
import dev.sluice.vrrp.codec.AdvertValidator;
import dev.sluice.vrrp.codec.ExpectedAdvert;
import dev.sluice.vrrp.codec.HmacKey;
import dev.sluice.vrrp.machine.InstanceSettings;
import dev.sluice.vrrp.machine.InstanceState;
import dev.sluice.vrrp.machine.VrrpMachineEvent;
import dev.sluice.vrrp.machine.VrrpPhase;
import dev.sluice.vrrp.machine.VrrpTimers;
import java.lang.foreign.MemorySegment;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Sends and receives the VRRP adverts of all instances over raw IP sockets.
 *
 * <p>An instance is attached to an {@link AdvertSocket}, which it shares with the other instances
 * of the same interface and transport. A received packet is decoded, matched to an instance by its
 * virtual router ID (VRID), validated by {@link AdvertValidator}, and passed to the instance's
 * state machine. Invalid packets are counted and reported.
 *
 * <p>Between peers that replicate their connections, {@link AdvertCopyTransport} also sends and
 * receives each advert as a UDP datagram, called a copy, in case the network filters VRRP. Received
 * copies get the same validation here.
 *
 * <p>{@link VrrpEventLoop} owns this object, and uses it only on the VRRP thread.
 */
final class AdvertTransport {
  /**
   * Limits the reads from one socket in one loop iteration, so that a flood cannot starve timers.
   */
  private static final int MAX_PACKETS_PER_ITERATION = 256;

  /** Limits the reads before a master is declared dead. The limit covers a full socket buffer. */
  private static final int MAX_PACKETS_BEFORE_TIMEOUT = 4096;

  private final VrrpEventLoop engine;
  private final PacketBuffer receiveBuffer;
  private final MemorySegment sendBuffer;
  private final AdvertDecoder decoder = new AdvertDecoder();
  private final List<AdvertSocket> sockets = new ArrayList<>();
  private final Map<VrrpCounter, Long> unmatchedCounters = new EnumMap<>(VrrpCounter.class);
  private HmacKeyStore hmacKeys = HmacKeyStore.none();
  private boolean logUnknownVrids;

  /** The unknown VRIDs that have been reported already, each as {@code ifindex << 8 | vrid}. */
  private final Set<Long> unknownVrid = new HashSet<>();

  AdvertTransport(VrrpEventLoop engine, PacketBuffer receiveBuffer, MemorySegment sendBuffer) {
    this.engine = engine;
    this.receiveBuffer = receiveBuffer;
    this.sendBuffer = sendBuffer;
  }

  /** Returns the counters of received packets that could not be matched to an instance. */
  Map<VrrpCounter, Long> unmatchedCounters() {
    return unmatchedCounters;
  }

  /** Applies {@code log_unknown_vrids}. Each unknown VRID is reported once per configuration. */
  void logUnknownVrids(boolean enabled) {
    logUnknownVrids = enabled;
    unknownVrid.clear();
  }

  /** Counts the decoded advert, whose VRID no instance has, and reports the VRID if configured. */
  private void unknownVrid(AdvertSocket socket) {
    unmatchedCounters.merge(VrrpCounter.UNKNOWN_VRID, 1L, Long::sum);
    int vrid = decoder.virtualRouterId();
    if (!logUnknownVrids || !unknownVrid.add((long) socket.key.ifindex() << 8 | vrid)) {
      return;
    }
    String device = socket.key.device();
    InetAddress sender = decoder.source();
    engine.listener.on(
        new VrrpEvent.Warning(
            "",
            Addresses.text(sender)
                + " advertises virtual router "
                + vrid
                + (device == null ? "" : " on " + device)
                + ", which is not configured here"));
  }

  /**
   * Sets the keys of {@code auth_hmac}. An instance picks up its keys at its next {@link #attach}.
   */
  void hmacKeys(HmacKeyStore keys) {
    hmacKeys = keys;
  }

  /** Returns the keys for an instance's configuration, or an empty list if it has none. */
  List<HmacKey> hmacKeysOf(RunningInstance instance) {
    HmacAuthentication hmac = instance.config().adverts().hmac();
    return hmac == null ? List.of() : hmacKeys.keys(hmac);
  }

  /**
   * Gives an instance its HMAC keys and a socket for its interface and source address. Opens the
   * socket if no other instance uses it yet.
   *
   * @return an error message, or null on success
   */
  @Nullable String attach(RunningInstance instance, InetAddress local) {
    HmacAuthentication hmac = instance.config().adverts().hmac();
    if (hmac != null) {
      String fault = hmacKeys.error(hmac);
      if (fault != null) {
        return fault;
      }
      if (instance.packets.hmacKeys(hmacKeys.keys(hmac))) {
        instance.rebuildPackets();
      }
    }
    AdvertSocket.Key key = socketKey(instance, local);
    AdvertSocket current = instance.socket;
    if (current != null && current.key.equals(key)) {
      resizeReceiveBuffer(current);
      return null;
    }
    detach(instance);
    AdvertSocket socket = null;
    for (AdvertSocket candidate : sockets) {
      if (candidate.key.equals(key)) {
        socket = candidate;
      }
    }
    if (socket == null) {
      try {
        AdvertSocket opened =
            AdvertSocket.open(key, instance.config().adverts().receiveBufferBytes());
        opened.watch(
            engine.loop,
            _ -> {
              engine.lifecycle.checkForStall();
              drain(opened, MAX_PACKETS_PER_ITERATION);
              engine.flushAndRearm();
            });
        sockets.add(opened);
        socket = opened;
      } catch (SyscallException e) {
        engine.requestRepair();
        return e.getMessage();
      }
    }
    instance.rebuildPackets();
    socket.add(instance);
    instance.socket = socket;
    resizeReceiveBuffer(socket);
    resetDropBaseline(instance);
    // A start on a slow host takes seconds, during which the instance could not hear its master.
    // Its Master_Down_Timer must not count that time.
    engine.loop.updateTime();
    return null;
  }

  /**
   * Resizes a socket's buffer. The socket works with the old size too, so a failure is no fault.
   */
  private void resizeReceiveBuffer(AdvertSocket socket) {
    try {
      socket.resizeReceiveBuffer();
    } catch (SyscallException _) {
      engine.requestRepair();
    }
  }

  private AdvertSocket.Key socketKey(RunningInstance instance, InetAddress local) {
    boolean unicast = instance.config().unicast();
    String device =
        instance.advertDevice != null ? instance.advertDevice : instance.config().interfaceName();
    int ifindex = instance.advertIfindex;
    if (device == null) {
      device = instance.config().link().vrf();
      ifindex = device == null ? 0 : engine.interfaces.byName(device).map(Link::index).orElse(0);
    }
    return new AdvertSocket.Key(
        RawIpSocket.Family.of(local),
        ifindex,
        device,
        unicast ? local : null,
        unicast ? null : instance.config().transport().multicastGroup(),
        instance.packets.usesAh());
  }

  /** Detaches an instance from its socket, and closes the socket if no other instance uses it. */
  void detach(RunningInstance instance) {
    AdvertSocket socket = instance.socket;
    if (socket == null) {
      return;
    }
    instance.socket = null;
    socket.remove(instance);
    if (socket.instances.isEmpty()) {
      sockets.remove(socket);
      socket.close();
    } else {
      resizeReceiveBuffer(socket);
    }
  }

  void close() {
    sockets.forEach(AdvertSocket::close);
    sockets.clear();
  }

  // --- sending ----------------------------------------------------------------------------------

  /**
   * Sends an advert to the multicast group, or to each unicast peer in the configured order.
   *
   * @return false if the instance has no socket or no source address
   */
  boolean send(RunningInstance instance, int priority) {
    AdvertSocket socket = instance.socket;
    List<InstanceWireState.Outgoing> packets = instance.packets.outgoing();
    if (socket == null || packets.isEmpty()) {
      return false;
    }
    if (priority == 0) {
      instance.count(VrrpCounter.PRIORITY_ZERO_SENT);
    }
    int identification = instance.packets.nextIdentification();
    AdvertHmacAuthenticator signer = instance.packets.signer();
    MemorySegment trailer =
        signer == null
            ? null
            : packets
                .getFirst()
                .packet()
                .sign(signer, priority, AdvertHmacAuthenticator.clock(System.currentTimeMillis()));
    instance.lastSendErrno = 0;
    for (int i = 0; i < packets.size(); i++) {
      InstanceWireState.Outgoing outgoing = packets.get(i);
      int length = outgoing.packet().write(priority, identification, trailer, sendBuffer);
      int sent = socket.socket.send(sendBuffer, length, outgoing.target());
      if (sent == length) {
        instance.count(VrrpCounter.ADVERT_SENT);
      } else {
        instance.lastSendErrno = -sent;
        onSendFailed(instance, outgoing.to(), -sent);
      }
      engine.copyTransport.send(instance, sendBuffer, length, outgoing.to());
    }
    engine.vmacHeartbeat.onAdvert(instance, priority);
    return true;
  }

  private void onSendFailed(RunningInstance instance, InetAddress destination, int errno) {
    instance.count(VrrpCounter.SEND_FAILED);
    if (instance.reportedAnomalies.add(VrrpCounter.SEND_FAILED)) {
      engine.listener.on(
          new VrrpEvent.Warning(
              instance.name(),
              "cannot send an advert to "
                  + Addresses.text(destination)
                  + ": "
                  + Errno.name(errno)
                  + " ("
                  + Errno.text(errno)
                  + ")"));
    }
  }

  /**
   * Remembers the socket's drop counter when an instance starts to wait for a master, so that
   * {@link #mayHaveLostAdverts} considers only later drops.
   */
  void resetDropBaseline(RunningInstance instance) {
    AdvertSocket socket = instance.socket;
    if (socket != null) {
      instance.resetDropBaseline(socket.socket.dropped());
    }
  }

  /**
   * Returns whether a backup's master-down timer has expired without proving that the master is
   * dead, because this host may have lost the master's adverts.
   *
   * <p>That is the case if a socket has dropped packets since the timer started. Drops postpone the
   * takeover only once until the next advert, so that a packet flood cannot prevent it. It is also
   * the case while copies cannot be received because their key is still being loaded. Neither
   * applies if the master has resigned with priority 0.
   *
   * <p>Call this method after draining the socket.
   */
  boolean mayHaveLostAdverts(RunningInstance instance, InstanceState state, long nowNanos) {
    AdvertSocket socket = instance.socket;
    return socket != null
        && state.phase() instanceof VrrpPhase.Backup backup
        && backup.silenceEndsNanos() <= nowNanos
        && !backup.masterResigned()
        && (engine.copyTransport.isAwaitingKey(instance, nowNanos)
            || instance.deservesLossGrace(
                socket.socket.dropped(), engine.copyTransport.hasOverflowed(instance)));
  }

  // --- receiving --------------------------------------------------------------------------------

  /** Reads all packets that are queued in a socket. Called before a master is declared dead. */
  void drain(AdvertSocket socket) {
    drain(socket, MAX_PACKETS_BEFORE_TIMEOUT);
  }

  /**
   * Reads the adverts that are queued in an instance's socket, up to the limit of one iteration.
   */
  void readPending(RunningInstance instance) {
    if (instance.socket != null) {
      drain(instance.socket, MAX_PACKETS_PER_ITERATION);
    }
  }

  private void drain(AdvertSocket socket, int maxPackets) {
    for (int i = 0; i < maxPackets && !socket.instances.isEmpty(); i++) {
      int length = socket.socket.receive(receiveBuffer);
      if (length == -Errno.EINTR) {
        continue;
      }
      if (length < 0) {
        return;
      }
      onPacket(socket);
    }
  }

  /** Decodes the packet in the receive buffer, and passes it to its instance. */
  private void onPacket(AdvertSocket socket) {
    boolean complete =
        receiveBuffer.ipv4()
            ? decoder.load4(receiveBuffer.data(), receiveBuffer.length())
            : decoder.load6(
                receiveBuffer.data(),
                receiveBuffer.length(),
                receiveBuffer.sourceHigh(),
                receiveBuffer.sourceLow(),
                receiveBuffer.destinationHigh(),
                receiveBuffer.destinationLow(),
                receiveBuffer.hopLimit());
    if (!complete) {
      unmatchedCounters.merge(VrrpCounter.TRUNCATED, 1L, Long::sum);
      return;
    }
    RunningInstance instance = instanceFor(socket);
    if (instance == null) {
      unknownVrid(socket);
      return;
    }
    long receivedNanos = receiveBuffer.receivedNanos();
    if (!engine.copyTransport.isDuplicate(instance, decoder, receivedNanos)
        && validateAndDispatch(instance, decoder, receivedNanos, receiveBuffer.dropped())) {
      engine.copyTransport.onDirectAdvert(instance, decoder, receivedNanos);
    }
  }

  /**
   * Handles the advert inside a copy as if the advert had arrived directly at the given time.
   *
   * @return false if the advert is invalid, or the instance has no socket
   */
  boolean onCopy(RunningInstance instance, AdvertDecoder advert, long receivedNanos) {
    return instance.socket != null
        && validateAndDispatch(instance, advert, receivedNanos, instance.socket.socket.dropped());
  }

  /**
   * Validates an advert, and passes it to the lifecycle if it is valid.
   *
   * <p>An instance in INIT or FAULT ignores adverts, unless it has adopted addresses, that is,
   * provisionally kept the addresses that a killed daemon left in the kernel. In that case it needs
   * to learn that another router is master, so that it can release the addresses.
   *
   * @param socketDrops the drop counter of the instance's socket when the advert arrived
   * @return false if the advert was rejected as invalid
   */
  private boolean validateAndDispatch(
      RunningInstance instance, AdvertDecoder packet, long receivedNanos, int socketDrops) {
    instance.arrivedAdverts++;
    InstanceState state = engine.router.state(instance.name());
    ExpectedAdvert expected = instance.packets.expected();
    boolean notListening = !engine.lifecycle.isInElection(instance);
    if (expected == null || (notListening && !engine.kernelObjects.hasAdopted(instance.name()))) {
      instance.count(VrrpCounter.NOT_LISTENING);
      return true;
    }
    InetAddress sender = packet.source();
    boolean compareAddresses =
        !(instance.config().adverts().skipCheckAdvAddr()
            && state.phase() instanceof VrrpPhase.Backup backup
            && sender.equals(backup.master()));
    long clock =
        instance.packets.needsClock()
            ? AdvertHmacAuthenticator.clock(System.currentTimeMillis())
            : 0;
    AdvertValidator check = new AdvertValidator(packet, expected, compareAddresses, clock);
    VrrpCounter fault = check.dropReason();
    if (fault != null) {
      if (fault == VrrpCounter.OTHER_GROUP) {
        instance.count(VrrpCounter.ADDRESS_LIST); // as keepalived does
      } else if (check.isFromOtherGroup()) {
        // The advert belongs to another VRRP group with the same VRID. Report that, because fixing
        // the advert's other faults would not help.
        instance.count(fault);
        fault = VrrpCounter.OTHER_GROUP;
      }
      reportAnomaly(instance, sender, check, fault, true);
    } else if (notListening) {
      instance.count(VrrpCounter.NOT_LISTENING);
      engine.lifecycle.onAdvert(instance, toAdvertSeen(packet), receivedNanos);
    } else {
      onValidAdvert(instance, packet, check);
      engine.lifecycle.onAdvert(instance, toAdvertSeen(packet), receivedNanos);
      // If the advert has restarted the master-down timer, earlier drops no longer matter.
      if (state.phase() instanceof VrrpPhase.Backup backup
          && engine.router.state(instance.name()).phase() instanceof VrrpPhase.Backup after
          && after.downAtNanos() != backup.downAtNanos()) {
        instance.resetDropBaseline(socketDrops);
      }
    }
    return fault == null;
  }

  /**
   * Returns the instance for the decoded advert, or null if no instance has its VRID. If several
   * unicast instances share the VRID, the sender's address selects the instance.
   */
  private @Nullable RunningInstance instanceFor(AdvertSocket socket) {
    int vrid = decoder.virtualRouterId();
    RunningInstance first = socket.firstInstance(vrid);
    if (first == null || !socket.isVridShared(vrid)) {
      return first;
    }
    for (RunningInstance candidate : socket.instances) {
      if (candidate.config().virtualRouterId() == vrid) {
        for (UnicastPeer peer : candidate.config().transport().unicastPeers()) {
          if (AddressBits.high(peer.address()) == decoder.sourceHigh()
              && AddressBits.low(peer.address()) == decoder.sourceLow()) {
            return candidate;
          }
        }
      }
    }
    return first;
  }

  /**
   * Counts a valid advert, and reports anything unusual about it. If a VRRPv3 peer computes its
   * IPv4 checksum in another accepted style, the instance switches to that style.
   */
  private void onValidAdvert(
      RunningInstance instance, AdvertDecoder packet, AdvertValidator check) {
    InetAddress sender = packet.source();
    instance.count(VrrpCounter.ADVERT_RECEIVED);
    // The interval of a planned restart is no sign of differing configurations.
    if (check.intervalDiffers()
        && packet.intervalCentis() * VrrpTimers.CENTISECOND
            != InstanceSettings.restartIntervalNanos(instance.config())) {
      reportAnomaly(instance, sender, check, VrrpCounter.INTERVAL_LEARNED, false);
    }
    if (check.addressesDiffer()) {
      reportAnomaly(instance, sender, check, VrrpCounter.ADDRESS_LIST, false);
    }
    if (check.firstNotLinkLocal()) {
      reportAnomaly(instance, sender, check, VrrpCounter.NOT_LINK_LOCAL, false);
    }
    VrrpMachineEvent.AdvertReceived advert = toAdvertSeen(packet);
    if (packet.ipv4() && packet.version() == 3 && check.checksum() != instance.packets.checksum()) {
      instance.packets.switchChecksumStyle(check.checksum());
      instance.rebuildPackets();
      engine.listener.on(
          new VrrpEvent.Warning(
              instance.name(),
              Addresses.text(sender)
                  + " computes checksums "
                  + check.checksum().description()
                  + "; this instance now uses the same method"));
    }
    if (advert.priority() == 0) {
      instance.count(VrrpCounter.PRIORITY_ZERO_RECEIVED);
    }
    engine.actionExecutor.warnIfFirewallSuspected(instance, advert);
  }

  private static VrrpMachineEvent.AdvertReceived toAdvertSeen(AdvertDecoder packet) {
    return new VrrpMachineEvent.AdvertReceived(
        packet.priority(), packet.intervalCentis() * VrrpTimers.CENTISECOND, packet.source());
  }

  /** Counts an invalid or unusual advert. Each kind is reported once between two state changes. */
  private void reportAnomaly(
      RunningInstance instance,
      InetAddress sender,
      AdvertValidator check,
      VrrpCounter counter,
      boolean dropped) {
    instance.count(counter);
    boolean first = instance.reportedAnomalies.add(counter);
    VrrpEvent.PacketRejected last = instance.lastDropped.get(counter);
    if (first || (dropped && (last == null || !last.sender().equals(sender)))) {
      var event =
          new VrrpEvent.PacketRejected(
              instance.name(), counter, dropped, sender, describeAnomaly(instance, check, counter));
      if (dropped) {
        instance.lastDropped.put(counter, event);
      }
      if (first) {
        engine.listener.on(event);
      }
    }
  }

  private static String describeAnomaly(
      RunningInstance instance, AdvertValidator check, VrrpCounter counter) {
    VirtualMac vmac = instance.config().link().vmac();
    String text = check.explain(counter);
    return counter != VrrpCounter.OTHER_GROUP || vmac == null || vmac.ipvlan()
        ? text
        : text
            + "; with use_vmac both have the MAC address "
            + VmacDevice.mac(instance.config(), vmac)
            + ", and switches send the packets of both to one of them: only another"
            + " virtual_router_id helps";
  }
}
