package dev.sluice.vrrp.driver;

import dev.sluice.config.model.address.VirtualAddress;
import dev.sluice.config.model.vrrp.VirtualMac;
import dev.sluice.config.model.vrrp.VrrpInstance;
import dev.sluice.linux.Errno;
import dev.sluice.linux.SyscallException;
import dev.sluice.linux.UnsupportedKernelException;
import dev.sluice.linux.loop.EventLoop;
import dev.sluice.linux.netlink.InterfaceAddress;
import dev.sluice.linux.netlink.Link;
import dev.sluice.linux.netlink.LinkNetlink;
import dev.sluice.linux.netlink.RouteEvent;
import dev.sluice.linux.netlink.RouteNetlink;
import dev.sluice.linux.socket.RawIpSocket;
import dev.sluice.vrrp.VrrpEvent;
import dev.sluice.vrrp.VrrpListener;
import dev.sluice.vrrp.driver.device.Interfaces;
import dev.sluice.vrrp.driver.device.VmacSettings;
import dev.sluice.vrrp.driver.kernel.ObjectKeeper;
import dev.sluice.vrrp.lifecycle.InstanceIdentity;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The devices with virtual MACs (and ipvlans) of the instances: made, or taken over from a killed
 * predecessor, as soon as the device under them is there; made again when someone deletes or
 * silences them; removed with their instance. In BACKUP they carry no address and (see {@link
 * Firewall}) send nothing.
 *
 * <p>Group membership on the wire is the base's: the reports of a device with a virtual MAC would
 * teach switches a wrong port (V-81), so they are dropped, and a socket of ours joins on the base.
 */
final class Vmacs implements AutoCloseable {
  private static final int REPAIRS_AT_ONCE = 10;
  private static final long REPAIR_PERIOD_NANOS = 1_000_000_000L;

  private final EventLoop loop;
  private final VrrpListener listener;
  private final Interfaces interfaces;
  private final ObjectKeeper keeper;
  private final Runnable lookAgain;

  /** By it we know what a killed predecessor made: keepalived's devices look alike. */
  private final String alias;

  private final VmacSettings settings;
  private final Map<String, Held> devices = new LinkedHashMap<>();
  private final Set<Held> doomed = new LinkedHashSet<>();
  private final List<Link> leftovers = new ArrayList<>();
  private final Map<Membership, RawIpSocket> memberships = new HashMap<>();

  /** Null until there is a device to be made. */
  private @Nullable LinkNetlink links;

  private @Nullable RouteNetlink routes;

  private record Membership(InetAddress group, int ifindex) {}

  /** A device of ours and its standing. */
  private static final class Held {
    final VmacDevice device;
    String owner;
    final boolean ipv6;
    int ifindex;

    /** Whether it was set up for this configuration; one that is taken over was not yet. */
    boolean prepared;

    boolean filterReported;
    long restored;
    double repairs = REPAIRS_AT_ONCE;
    long repairedNanos;

    Held(VmacDevice device, String owner, boolean ipv6) {
      this.device = device;
      this.owner = owner;
      this.ipv6 = ipv6;
    }
  }

  /**
   * Touches nothing yet.
   *
   * @param lookAgain makes the devices of all instances be there, see {@link #ensure}
   * @param alias of the devices (ip-link(8)): no other daemon of the network namespace has it
   */
  Vmacs(
      EventLoop loop,
      VrrpListener listener,
      Interfaces interfaces,
      ObjectKeeper keeper,
      Runnable lookAgain,
      String alias) {
    this.loop = loop;
    this.listener = listener;
    this.interfaces = interfaces;
    this.keeper = keeper;
    this.lookAgain = lookAgain;
    this.alias = alias;
    this.settings = new VmacSettings(listener);
  }

  // --- what is wanted ---------------------------------------------------------------------------

  /**
   * Decides which devices an instance has, and which one carries what.
   *
   * @param prefix of the names of devices on the instance's interface
   * @param addressPrefix of those for addresses on other interfaces
   */
  void assign(RunningInstance instance, String prefix, String addressPrefix) {
    VirtualMac config = instance.config().link().vmac();
    String own = instance.config().interfaceName();
    Map<String, String> names = new LinkedHashMap<>();
    instance.advertDevice = null;
    if (config != null && own != null) {
      VmacDevice main = choose(instance, config, own, config.name(), prefix);
      names.put(own, main.name());
      instance.advertDevice = config.transmitOnBase() ? null : main.name();
    }
    for (String base : otherBases(instance.config())) {
      VirtualMac spec =
          config != null
              ? config
              : new VirtualMac(
                  /* name= */ null,
                  /* mac= */ null,
                  /* group= */ null,
                  /* forAddresses= */ true,
                  /* transmitOnBase= */ true,
                  /* ipvlan= */ false,
                  /* ipvlanAddress= */ null,
                  /* ipvlanMode= */ null);
      names.put(base, choose(instance, spec, base, null, addressPrefix).name());
    }
    instance.devices(names);
  }

  /** Interfaces that have a device for addresses, besides the one of the instance. */
  static Set<String> otherBases(VrrpInstance instance) {
    VirtualMac config = instance.link().vmac();
    String own = instance.interfaceName();
    Set<String> bases = new LinkedHashSet<>();
    List<VirtualAddress> all = new ArrayList<>(instance.held().addresses());
    all.addAll(instance.held().excludedAddresses());
    for (VirtualAddress address : all) {
      String device = address.device();
      boolean wanted = address.flags().useVmac() || (config != null && config.forAddresses());
      if (wanted && device != null && !device.equals(own)) {
        bases.add(device);
      } else if (wanted && config == null && own != null) {
        bases.add(own);
      }
    }
    return bases;
  }

  private VmacDevice choose(
      RunningInstance instance,
      VirtualMac config,
      String base,
      @Nullable String name,
      String prefix) {
    VmacDevice device =
        VmacDevice.choose(
            instance.config(),
            config,
            base,
            name,
            prefix,
            wanted -> interfaces.byName(wanted).filter(link -> !isDoomed(link)).orElse(null),
            List.copyOf(interfaces.links()),
            devices::containsKey);
    // A device that was about to go with the instance's former self stays.
    Held before = null;
    for (Held one : doomed) {
      if (one.device.sameLink(device) && one.ipv6 == InstanceIdentity.ipv6(instance.config())) {
        before = one;
      }
    }
    doomed.remove(before);
    Held held = new Held(device, instance.name(), InstanceIdentity.ipv6(instance.config()));
    held.ifindex = before == null ? 0 : before.ifindex;
    devices.put(device.name(), held);
    return device;
  }

  private boolean isDoomed(Link link) {
    return doomed.stream().anyMatch(held -> held.ifindex == link.index());
  }

  /** Whether two configurations of an instance ask for the same devices. */
  static boolean sameDevices(VrrpInstance one, VrrpInstance other) {
    return Objects.equals(one.link().vmac(), other.link().vmac())
        && otherBases(one).equals(otherBases(other));
  }

  /** Gives instances new names; they keep their devices. */
  void rename(Map<String, String> names) {
    for (Held held : devices.values()) {
      held.owner = names.getOrDefault(held.owner, held.owner);
    }
  }

  /** All names of ours, for the rules that keep them silent. */
  Set<String> names() {
    return new HashSet<>(devices.keySet());
  }

  /**
   * Takes back a strict reverse path filter that was set later, by {@code sysctl --system} or by
   * udev for each new interface.
   */
  void unfilter(List<String> names) {
    for (String name : names) {
      Held held = devices.get(name);
      if (held != null && held.ifindex != 0) {
        settings.unfilter(name);
        if (!held.filterReported) {
          held.filterReported = true;
          String text =
              "rp_filter=1 was set for "
                  + name
                  + ", which then drops all packets; it is turned off for this interface only";
          listener.on(new VrrpEvent.Warning(held.owner, text));
        }
      }
    }
  }

  // --- what is ----------------------------------------------------------------------------------

  /**
   * Makes the instance's devices be there and up; call it whenever links have changed.
   *
   * @return why one cannot be; null: all are right, or their base is missing
   */
  @Nullable String ensure(RunningInstance instance) {
    String failure = null;
    for (Held held : List.copyOf(devices.values())) {
      if (held.owner.equals(instance.name())) {
        String why = ensure(instance, held);
        failure = failure == null ? why : failure;
      }
    }
    Link adverts =
        instance.advertDevice == null
            ? null
            : interfaces.byName(instance.advertDevice).orElse(null);
    int index = adverts == null ? instance.ifindex : adverts.index();
    if (index != instance.advertIfindex) {
      instance.advertIfindex = index;
      instance.derive();
    }
    return failure;
  }

  private @Nullable String ensure(RunningInstance instance, Held held) {
    Link base = interfaces.byName(held.device.base()).orElse(null);
    if (base == null) {
      held.ifindex = 0;
      return null;
    }
    if (!held.prepared) {
      makeRoomFor(held.device);
    }
    Link present = interfaces.byName(held.device.name()).orElse(null);
    if (present != null && !held.device.is(present, base)) {
      return "interface "
          + present.name()
          + " exists and is not the "
          + held.device.text()
          + (held.device.mac() == null ? "" : " with the address " + held.device.mac())
          + ": remove it, or give use_vmac another name";
    }
    if (held.prepared && present != null && present.up() && present.index() == held.ifindex) {
      return null;
    }
    Link actual = known(held, present);
    boolean repair = held.prepared && held.ifindex != 0;
    if (repair && actual != null && actual.up() && actual.index() == held.ifindex) {
      // The notification was about the device before it.
      boolean _ = interfaces.update(new RouteEvent.LinkChanged(actual));
      keeper.linkChanged();
      return null;
    }
    if (repair && !mayRepair(held)) {
      loop.timer(lookAgain).after(REPAIR_PERIOD_NANOS);
      return held.device.text() + " is removed again and again by someone else";
    }
    try {
      Link made = set(held, actual, base);
      held.ifindex = made.index();
      held.prepared = true;
      join(instance, base);
    } catch (SyscallException | UnsupportedKernelException e) {
      return Objects.requireNonNullElse(e.getMessage(), held.device.text());
    }
    if (repair) {
      held.restored++;
      listener.on(new VrrpEvent.Restored(held.owner, held.device.text(), held.restored));
    }
    return null;
  }

  /** Removes at once the devices that are to go, and have the name or MAC of a new one. */
  private void makeRoomFor(VmacDevice device) {
    for (Held old : List.copyOf(doomed)) {
      if (old.device.collidesWith(device)) {
        doomed.remove(old);
        remove(old);
        interfaces.byIndex(old.ifindex).ifPresent(interfaces::remove);
      }
    }
  }

  /**
   * The device as the kernel has it now: the notification that it is down comes before the one that
   * it is gone.
   */
  private @Nullable Link known(Held held, @Nullable Link present) {
    Link actual = routes().link(held.device.name()).orElse(null);
    if (present != null && (actual == null || actual.index() != present.index())) {
      boolean _ = interfaces.update(new RouteEvent.LinkRemoved(present));
    }
    return actual;
  }

  private Link set(Held held, @Nullable Link present, Link base) {
    if (present != null && held.device.is(present, base)) {
      try {
        prepare(held, present, base);
        return present;
      } catch (SyscallException e) {
        if (!e.is(Errno.ENODEV)) {
          throw e;
        }
        // Gone since we looked.
        boolean _ = interfaces.update(new RouteEvent.LinkRemoved(present));
      }
    }
    Link made = make(held, base);
    links().setAlias(made.index(), alias);
    prepare(held, made, base);
    return made;
  }

  private boolean mayRepair(Held held) {
    long now = loop.nowNanos();
    double earned = (now - held.repairedNanos) / (double) REPAIR_PERIOD_NANOS;
    held.repairs = Math.min(REPAIRS_AT_ONCE, held.repairs + earned);
    held.repairedNanos = now;
    if (held.repairs < 1) {
      return false;
    }
    held.repairs--;
    return true;
  }

  private Link make(Held held, Link base) {
    VmacDevice device = held.device;
    int group = group(device.group());
    if (device.mac() != null) {
      return links()
          .createMacvlan(
              device.name(), base.index(), device.mac(), LinkNetlink.MacvlanMode.PRIVATE, group);
    }
    String mode = Objects.requireNonNullElse(device.config().ipvlanMode(), "bridge");
    return links()
        .createIpvlan(
            device.name(),
            base.index(),
            switch (mode) {
              case "private" -> LinkNetlink.IpvlanMode.PRIVATE;
              case "vepa" -> LinkNetlink.IpvlanMode.VEPA;
              default -> LinkNetlink.IpvlanMode.BRIDGE;
            },
            group);
  }

  /** A group by number; a name that iproute2 does not know is the default group. */
  private static int group(@Nullable String written) {
    try {
      return written == null ? 0 : Integer.parseInt(written);
    } catch (NumberFormatException e) {
      return 0;
    }
  }

  private void prepare(Held held, Link made, Link base) {
    links().disableAddressGeneration(made.index());
    // A macvlan does not inherit the VRF of the device under it.
    interfaces
        .byIndex(base.masterIndex())
        .filter(master -> master.vrfTable() != 0 && made.masterIndex() == 0)
        .ifPresent(vrf -> links().setMaster(made.index(), vrf.index()));
    settings.unfilter(made.name());
    if (held.device.mac() != null) {
      settings.device(made.name(), held.ipv6);
      settings.base(base.name());
    }
    String own = held.device.config().ipvlanAddress();
    interfaces
        .byIndex(held.device.under(base))
        .filter(under -> under.index() != base.index())
        .ifPresent(under -> settings.base(under.name()));
    if (held.device.mac() == null && own != null) {
      int slash = own.indexOf('/');
      InetAddress address = InetAddress.ofLiteral(slash < 0 ? own : own.substring(0, slash));
      int length =
          slash < 0 ? 8 * address.getAddress().length : Integer.parseInt(own.substring(slash + 1));
      boolean _ = routes().addAddress(InterfaceAddress.virtual(made.index(), address, length));
    }
    routes().setUp(made.index(), true);
    Link up = routes().link(made.index()).orElse(made);
    boolean _ = interfaces.update(new RouteEvent.LinkChanged(up));
    keeper.linkChanged();
  }

  private void join(RunningInstance instance, Link base) {
    InetAddress group = instance.config().transport().multicastGroup();
    Membership membership = new Membership(group, base.index());
    if (instance.config().unicast()
        || instance.advertDevice == null
        || memberships.containsKey(membership)) {
      return;
    }
    // It only joins: nothing is ever read from it, as protocol 255 is nobody's.
    RawIpSocket socket = RawIpSocket.open(RawIpSocket.Family.of(group), RawIpSocket.SEND_ONLY);
    try {
      socket.joinMulticast(group, base.index());
      memberships.put(membership, socket);
    } catch (SyscallException e) {
      socket.close();
      throw e;
    }
  }

  private LinkNetlink links() {
    LinkNetlink present = links;
    if (present == null) {
      present = LinkNetlink.open();
      links = present;
    }
    return present;
  }

  private RouteNetlink routes() {
    RouteNetlink present = routes;
    if (present == null) {
      present = RouteNetlink.open();
      routes = present;
    }
    return present;
  }

  // --- the end ----------------------------------------------------------------------------------

  /** The instance's devices go with the next {@link #sweep}, unless they are assigned again. */
  void release(RunningInstance instance) {
    devices
        .values()
        .removeIf(held -> {
          boolean mine = held.owner.equals(instance.name());
          if (mine) {
            doomed.add(held);
          }
          return mine;
        });
  }

  /** Whether the next {@link #sweep} removes a device that an instance had. */
  boolean anyToRemove() {
    return !doomed.isEmpty();
  }

  /** Devices that a killed predecessor made and no instance has go with the next {@link #sweep}. */
  void findLeftovers() {
    for (Link link : routes().aliased(alias)) {
      if (!devices.containsKey(link.name())) {
        leftovers.add(link);
      }
    }
  }

  /**
   * Removes devices that no instance has any more; to be called after the addresses are removed.
   */
  void sweep() {
    for (Link link : leftovers) {
      remove(link.index(), "");
    }
    leftovers.clear();
    if (doomed.isEmpty()) {
      return;
    }
    doomed.forEach(this::remove);
    doomed.clear();
    if (devices.isEmpty()) {
      settings.restore();
      memberships.values().forEach(RawIpSocket::close);
      memberships.clear();
    }
  }

  private void remove(Held held) {
    settings.forget(held.device.name());
    if (held.ifindex != 0) {
      remove(held.ifindex, held.owner);
    }
  }

  private void remove(int ifindex, String owner) {
    try {
      boolean _ = links().delete(ifindex);
    } catch (SyscallException e) {
      listener.on(new VrrpEvent.Warning(owner, String.valueOf(e.getMessage())));
    }
  }

  @Override
  public void close() {
    memberships.values().forEach(RawIpSocket::close);
    memberships.clear();
    if (links != null) {
      links.close();
    }
    if (routes != null) {
      routes.close();
    }
  }
}
