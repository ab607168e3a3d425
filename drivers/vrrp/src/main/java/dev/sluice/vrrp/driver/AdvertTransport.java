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
import dev.sluice.vrrp.codec.AdvertCheck;
import dev.sluice.vrrp.codec.AdvertDecoder;
import dev.sluice.vrrp.codec.ExpectedAdvert;
import dev.sluice.vrrp.codec.HmacAssociation;
import dev.sluice.vrrp.machine.InstanceState;
import dev.sluice.vrrp.machine.MachineEvent;
import dev.sluice.vrrp.machine.Phase;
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
 * Sends and receives adverts by raw sockets, which the instances of one interface and kind share.
 */
final class AdvertTransport {
  /** Packets read from one socket in one turn: a flood must not starve the timers. */
  private static final int PACKETS_PER_TURN = 256;

  /** Packets looked at before a master counts as dead: all that a socket's buffer holds. */
  private static final int PACKETS_BEFORE_TIMER = 4096;

  private final VrrpEngine engine;
  private final PacketBuffer in;
  private final MemorySegment out;
  private final AdvertDecoder decoder = new AdvertDecoder();
  private final List<AdvertSocket> sockets = new ArrayList<>();
  private final Map<VrrpCounter, Long> unmatched = new EnumMap<>(VrrpCounter.class);
  private HmacKeyFiles secrets = HmacKeyFiles.none();
  private boolean logUnknown;

  /** Virtual routers that are not ours and were reported, by interface and id. */
  private final Set<Long> unknown = new HashSet<>();

  AdvertTransport(VrrpEngine engine, PacketBuffer in, MemorySegment out) {
    this.engine = engine;
    this.in = in;
    this.out = out;
  }

  /** Packets that no instance could be found for. */
  Map<VrrpCounter, Long> unmatched() {
    return unmatched;
  }

  /** {@code log_unknown_vrids}: reports each once, until the next configuration. */
  void logUnknown(boolean yes) {
    logUnknown = yes;
    unknown.clear();
  }

  private void unknown(AdvertSocket socket) {
    unmatched.merge(VrrpCounter.UNKNOWN_VRID, 1L, Long::sum);
    int id = decoder.virtualRouterId();
    if (!logUnknown || !unknown.add((long) socket.key.ifindex() << 8 | id)) {
      return;
    }
    String device = socket.key.device();
    InetAddress sender = decoder.source();
    engine.listener.on(
        new VrrpEvent.Warning(
            "",
            Addresses.text(sender)
                + " advertises virtual router "
                + id
                + (device == null ? "" : " on " + device)
                + ", which is not configured here"));
  }

  /** Takes the keys of {@code auth_hmac}; instances get theirs when they are attached next. */
  void secrets(HmacKeyFiles given) {
    secrets = given;
  }

  /**
   * Gives an instance the socket it needs.
   *
   * @return why that failed; null: it has one
   */
  @Nullable String attach(RunningInstance instance, InetAddress local) {
    HmacAuthentication hmac = instance.config().adverts().hmac();
    if (hmac != null) {
      String fault = secrets.fault(hmac);
      if (fault != null) {
        return fault;
      }
      if (instance.wire.keys(secrets.keys(hmac))) {
        instance.derive();
      }
    }
    AdvertSocket.Key key = key(instance, local);
    AdvertSocket present = instance.socket;
    if (present != null && present.key.equals(key)) {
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
              engine.lifecycle.woke();
              drain(opened, PACKETS_PER_TURN);
              engine.rearm();
            });
        sockets.add(opened);
        socket = opened;
      } catch (SyscallException e) {
        return e.getMessage();
      }
    }
    instance.derive();
    socket.add(instance);
    instance.socket = socket;
    waits(instance);
    return null;
  }

  private AdvertSocket.Key key(RunningInstance instance, InetAddress local) {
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
        instance.wire.sealed());
  }

  /** Takes an instance's socket away; the last user closes it. */
  void detach(RunningInstance instance) {
    AdvertSocket socket = instance.socket;
    if (socket == null) {
      return;
    }
    instance.socket = null;
    socket.remove(instance);
    if (socket.users.isEmpty()) {
      sockets.remove(socket);
      socket.close();
    }
  }

  void close() {
    sockets.forEach(AdvertSocket::close);
    sockets.clear();
  }

  // --- sending ----------------------------------------------------------------------------------

  /** Sends an advert to the group, or to each peer in configured order; false: it has no socket. */
  boolean send(RunningInstance instance, int priority) {
    AdvertSocket socket = instance.socket;
    List<InstancePackets.Outgoing> packets = instance.wire.outgoing();
    if (socket == null || packets.isEmpty()) {
      return false;
    }
    if (priority == 0) {
      instance.count(VrrpCounter.PRIORITY_ZERO_SENT);
    }
    int identification = instance.wire.nextIdentification();
    HmacAssociation signer = instance.wire.signer();
    MemorySegment trailer =
        signer == null
            ? null
            : packets
                .getFirst()
                .packet()
                .sign(signer, priority, HmacAssociation.clock(System.currentTimeMillis()));
    instance.refused = 0;
    for (int i = 0; i < packets.size(); i++) {
      InstancePackets.Outgoing one = packets.get(i);
      int length = one.packet().write(priority, identification, trailer, out);
      int sent = socket.socket.send(out, length, one.target());
      if (sent == length) {
        instance.count(VrrpCounter.ADVERT_SENT);
      } else {
        instance.refused = -sent;
        notSent(instance, one.to(), -sent);
      }
      engine.copies.send(instance, out, length, one.to());
    }
    engine.heartbeat.onAdvert(instance, priority);
    return true;
  }

  private void notSent(RunningInstance instance, InetAddress to, int errno) {
    instance.count(VrrpCounter.SEND_FAILED);
    if (instance.reported.add(VrrpCounter.SEND_FAILED)) {
      engine.listener.on(
          new VrrpEvent.Warning(
              instance.name(),
              "cannot send an advert to "
                  + Addresses.text(to)
                  + ": "
                  + Errno.name(errno)
                  + " ("
                  + Errno.text(errno)
                  + ")"));
    }
  }

  /** An instance begins to wait for a master. */
  void waits(RunningInstance instance) {
    AdvertSocket socket = instance.socket;
    if (socket != null) {
      instance.waitsFrom(socket.socket.dropped());
    }
  }

  /**
   * Whether the silence that ends an instance's timer proves nothing: its socket dropped packets
   * since the timer began to run, and they may have been its master's. Once in a silence, and not
   * where the master said that it leaves. The same holds while copies cannot be received yet. To be
   * asked when the socket has been read.
   */
  boolean lostAdverts(RunningInstance instance, InstanceState state, long now) {
    AdvertSocket socket = instance.socket;
    return socket != null
        && state.phase() instanceof Phase.Backup backup
        && backup.silenceEndsNanos() <= now
        && !backup.released()
        && (engine.copies.awaitsKey(instance, now)
            || instance.lostPackets(
                socket.socket.dropped(), engine.copies.hasOverflowed(instance)));
  }

  // --- receiving --------------------------------------------------------------------------------

  /** Reads all that waits in a socket, before silence is judged. */
  void drain(AdvertSocket socket) {
    drain(socket, PACKETS_BEFORE_TIMER);
  }

  /** Reads a turn's worth of the adverts that wait in an instance's socket. */
  void readWaiting(RunningInstance instance) {
    if (instance.socket != null) {
      drain(instance.socket, PACKETS_PER_TURN);
    }
  }

  private void drain(AdvertSocket socket, int most) {
    for (int i = 0; i < most && !socket.users.isEmpty(); i++) {
      int length = socket.socket.receive(in);
      if (length == -Errno.EINTR) {
        continue;
      }
      if (length < 0) {
        return;
      }
      packet(socket);
    }
  }

  private void packet(AdvertSocket socket) {
    boolean whole =
        in.ipv4()
            ? decoder.load4(in.data(), in.length())
            : decoder.load6(
                in.data(),
                in.length(),
                in.sourceHigh(),
                in.sourceLow(),
                in.destinationHigh(),
                in.destinationLow(),
                in.hopLimit());
    if (!whole) {
      unmatched.merge(VrrpCounter.TRUNCATED, 1L, Long::sum);
      return;
    }
    RunningInstance instance = instanceFor(socket);
    if (instance == null) {
      unknown(socket);
      return;
    }
    long receivedNanos = in.receivedNanos();
    if (!engine.copies.isDuplicate(instance, decoder, receivedNanos)
        && check(instance, decoder, receivedNanos, in.dropped())) {
      engine.copies.onDirect(instance, decoder, receivedNanos);
    }
  }

  /** Treats the advert in a copy like one that arrived directly at that time; false: it is bad. */
  boolean onCopy(RunningInstance instance, AdvertDecoder advert, long receivedNanos) {
    return instance.socket != null
        && check(instance, advert, receivedNanos, instance.socket.socket.dropped());
  }

  /**
   * Checks an advert, and passes it on if it is valid.
   *
   * @param dropped what the instance's socket had dropped before it
   * @return false: it was rejected for a fault
   */
  private boolean check(
      RunningInstance instance, AdvertDecoder packet, long receivedNanos, int dropped) {
    instance.arrived++;
    InstanceState state = engine.router.state(instance.name());
    ExpectedAdvert expected = instance.wire.expected();
    boolean deaf = !engine.lifecycle.listens(instance);
    if (expected == null || (deaf && !engine.keeper.adopted(instance.name()))) {
      instance.count(VrrpCounter.NOT_LISTENING);
      return true;
    }
    InetAddress sender = packet.source();
    boolean compare =
        !(instance.config().adverts().skipCheckAdvAddr()
            && state.phase() instanceof Phase.Backup backup
            && sender.equals(backup.master()));
    long clock = instance.wire.timed() ? HmacAssociation.clock(System.currentTimeMillis()) : 0;
    AdvertCheck check = new AdvertCheck(packet, expected, compare, clock);
    VrrpCounter fault = check.fault();
    if (fault != null) {
      if (fault == VrrpCounter.OTHER_GROUP) {
        instance.count(VrrpCounter.ADDRESS_LIST); // where keepalived counts it
      } else if (check.ofOtherGroup()) {
        // Its other faults need not be put right.
        instance.count(fault);
        fault = VrrpCounter.OTHER_GROUP;
      }
      remark(instance, sender, check, fault, true);
    } else if (deaf) {
      instance.count(VrrpCounter.NOT_LISTENING);
      engine.lifecycle.onAdvert(instance, advert(packet), receivedNanos);
    } else {
      accepted(instance, packet, check);
      engine.lifecycle.onAdvert(instance, advert(packet), receivedNanos);
      if (state.phase() instanceof Phase.Backup backup
          && engine.router.state(instance.name()).phase() instanceof Phase.Backup after
          && after.downAtNanos() != backup.downAtNanos()) {
        instance.waitsFrom(dropped);
      }
    }
    return fault == null;
  }

  /** Unicast instances that share a virtual router id are distinguished by the sender. */
  private @Nullable RunningInstance instanceFor(AdvertSocket socket) {
    int id = decoder.virtualRouterId();
    RunningInstance first = socket.user(id);
    if (first == null || !socket.shared(id)) {
      return first;
    }
    for (RunningInstance candidate : socket.users) {
      if (candidate.config().virtualRouterId() == id) {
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

  /** Counts a valid advert, and reports what is unusual about it. */
  private void accepted(RunningInstance instance, AdvertDecoder packet, AdvertCheck check) {
    InetAddress sender = packet.source();
    instance.count(VrrpCounter.ADVERT_RECEIVED);
    if (check.intervalDiffers()) {
      remark(instance, sender, check, VrrpCounter.INTERVAL_LEARNED, false);
    }
    if (check.addressesDiffer()) {
      remark(instance, sender, check, VrrpCounter.ADDRESS_LIST, false);
    }
    if (check.firstNotLinkLocal()) {
      remark(instance, sender, check, VrrpCounter.NOT_LINK_LOCAL, false);
    }
    MachineEvent.AdvertSeen advert = advert(packet);
    if (packet.ipv4() && packet.version() == 3 && check.checksum() != instance.wire.checksum()) {
      instance.wire.adapt(check.checksum());
      instance.derive();
      engine.listener.on(
          new VrrpEvent.Warning(
              instance.name(),
              Addresses.text(sender)
                  + " computes checksums "
                  + check.checksum().words()
                  + "; this instance now uses the same method"));
    }
    if (advert.priority() == 0) {
      instance.count(VrrpCounter.PRIORITY_ZERO_RECEIVED);
    }
    engine.executor.hintAtFirewall(instance, advert);
  }

  private static MachineEvent.AdvertSeen advert(AdvertDecoder packet) {
    return new MachineEvent.AdvertSeen(
        packet.priority(), packet.intervalCentis() * VrrpTimers.CENTISECOND, packet.source());
  }

  private void remark(
      RunningInstance instance,
      InetAddress sender,
      AdvertCheck check,
      VrrpCounter what,
      boolean dropped) {
    instance.count(what);
    if (instance.reported.add(what)) {
      engine.listener.on(
          new VrrpEvent.PacketRejected(
              instance.name(), what, dropped, sender, words(instance, check, what)));
    }
  }

  private static String words(RunningInstance instance, AdvertCheck check, VrrpCounter what) {
    VirtualMac vmac = instance.config().link().vmac();
    String text = check.explain(what);
    return what != VrrpCounter.OTHER_GROUP || vmac == null || vmac.ipvlan()
        ? text
        : text
            + "; with use_vmac both have the MAC address "
            + VmacDevice.mac(instance.config(), vmac)
            + ", and switches send the packets of both to one of them: only another"
            + " virtual_router_id helps";
  }
}
