package dev.sluice.vrrp.driver;

import dev.sluice.config.model.address.VirtualAddress;
import dev.sluice.config.model.vrrp.VrrpInstance;
import dev.sluice.linux.Addresses;
import dev.sluice.linux.Errno;
import dev.sluice.linux.RepeatedRepairs;
import dev.sluice.linux.StopRetry;
import dev.sluice.linux.SyscallException;
import dev.sluice.linux.UnsupportedKernelException;
import dev.sluice.linux.loop.EventLoop;
import dev.sluice.linux.nftables.NftTable;
import dev.sluice.linux.nftables.NftTable.Expression;
import dev.sluice.linux.nftables.NftablesClient;
import dev.sluice.vrrp.VrrpCounter;
import dev.sluice.vrrp.VrrpEvent;
import dev.sluice.vrrp.VrrpListener;
import dev.sluice.vrrp.objects.KernelObject;
import java.net.Inet4Address;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Maintains the VRRP driver's nftables table (family inet). The table drops two kinds of packets:
 *
 * <ul>
 *   <li>Packets to and from the virtual addresses of {@code no_accept} instances that are not the
 *       address owner. Neighbor discovery is exempt (V-82; Accept_Mode in RFC 9568). An IPv6
 *       link-local address is dropped only on its own device, because other links may use it too.
 *   <li>IGMP and MLD reports and router solicitations from virtual MAC devices, which would teach
 *       switches the wrong port for the MAC address (V-81).
 * </ul>
 *
 * <p>V-81 and V-82 are rules in docs/development/vrrp.md.
 *
 * <p>The table depends only on the configuration, and exists in every VRRP state, so a takeover
 * never waits for it. This is harmless on a backup, where no packet is delivered to the virtual
 * addresses. If there is nothing to drop, this class removes any table that a killed daemon or a
 * restored old ruleset has left. It also polls the table, and installs it again if another program
 * has removed or changed it, or if the installation has failed.
 *
 * <p>{@link VrrpEventLoop} owns this object, and uses it only on the VRRP thread.
 */
final class VrrpNftablesFirewall {
  static final String DEFAULT_TABLE = "sluice_vrrp";

  private static final int NFPROTO_IPV4 = 2;
  private static final int NFPROTO_IPV6 = 10;
  private static final int IGMP = 2;
  private static final int ICMPV6 = 58;
  private static final int NEIGHBOR_SOLICITATION = 135;
  private static final int NEIGHBOR_ADVERTISEMENT = 136;

  /** ICMPv6 types 130 to 133 are MLD query, MLD report, MLD done and router solicitation. */
  private static final int MLD_QUERY = 130;

  private static final int ROUTER_SOLICITATION = 133;
  private static final int MLD2_REPORT = 143;

  /** The interval between two checks that the table is still the one that this class installed. */
  private static final long POLL_INTERVAL_NANOS = 1_000_000_000L;

  private final Collection<RunningInstance> runningInstances;
  private final VrrpListener listener;
  private final EventLoop.Timer pollTimer;

  /** The fingerprint of the installed table, or empty if it could not be read. */
  private OptionalLong fingerprint = OptionalLong.empty();

  private final RepeatedRepairs repairs = new RepeatedRepairs();

  private long restoreCount;

  /** Whether a failure has been reported since the last success or configuration. */
  private boolean failureReported;

  private @Nullable NftablesClient nftables;

  /**
   * The table name that is used when none is configured. Every table that this daemon creates also
   * contains an empty set of this name, which identifies the table even under a configured name.
   */
  private final String defaultTableName;

  /** What the table should be built from, or null before the first configuration. */
  private @Nullable TableSpec desired;

  /** What the installed table was built from, or null if this class has installed no table. */
  private @Nullable TableSpec installed;

  /** The name of the table that this class has or may have created, or null if there is none. */
  private @Nullable String writtenName;

  /**
   * Everything that determines the contents of the table.
   *
   * @param droppedAddresses the addresses that are dropped on all devices
   * @param droppedLinkLocals the addresses that are dropped on one device, by the device's name
   */
  private record TableSpec(
      String table,
      int priority,
      boolean counters,
      Set<String> droppedAddresses,
      Map<String, Set<String>> droppedLinkLocals,
      Set<String> vmacNames) {
    boolean dropsAddresses() {
      return !droppedAddresses.isEmpty() || !droppedLinkLocals.isEmpty();
    }

    boolean isEmpty() {
      return !dropsAddresses() && vmacNames.isEmpty();
    }
  }

  /**
   * Creates the object without touching nftables.
   *
   * @param runningInstances a live view of the instances, whose counters record each restoration of
   *     the table
   * @param defaultTableName the name of the daemon's table, which must be unique among the daemons
   *     of the network namespace
   */
  VrrpNftablesFirewall(
      EventLoop loop,
      VrrpListener listener,
      Collection<RunningInstance> runningInstances,
      String defaultTableName) {
    this.runningInstances = runningInstances;
    this.defaultTableName = defaultTableName;
    this.listener = listener;
    pollTimer = loop.timer(this::reconcile);
  }

  private static boolean dropsVipTraffic(VrrpInstance instance) {
    return !instance.held().accept() && instance.election().priority() != 255;
  }

  /**
   * Creates, replaces or removes the table to match the running instances. Failures become
   * warnings.
   *
   * @param table the configured name of the table, or null for the default
   * @param counters whether the rules count packets
   * @param vmacNames the names of the virtual MAC devices
   */
  void configure(@Nullable String table, int priority, boolean counters, Set<String> vmacNames) {
    Set<String> addresses = new TreeSet<>();
    Map<String, Set<String>> linkLocals = new TreeMap<>();
    for (RunningInstance instance : runningInstances) {
      for (KernelObject object : instance.objects()) {
        if (dropsVipTraffic(instance.config())
            && object instanceof KernelObject.Address(String device, VirtualAddress vip)) {
          boolean scoped = vip.address() instanceof Inet6Address v6 && v6.isLinkLocalAddress();
          (scoped ? linkLocals.computeIfAbsent(device, _ -> new TreeSet<>()) : addresses)
              .add(Addresses.text(vip.address()));
        }
      }
    }
    String name = table == null ? defaultTableName : table;
    desired =
        new TableSpec(name, priority, counters, addresses, linkLocals, new TreeSet<>(vmacNames));
    if (!desired.equals(installed)) {
      failureReported = false;
      reconcile();
    }
  }

  /**
   * Compares the kernel's table with the desired one, and corrects it. Reloading the host's
   * firewall typically flushes all tables, or brings back a saved, outdated copy of this table.
   *
   * <p>The table is polled once a second, because nftables notifications would report every change
   * to the rules of every container.
   */
  private void reconcile() {
    TableSpec spec = Objects.requireNonNull(desired);
    pollTimer.after(POLL_INTERVAL_NANOS);
    try {
      if (writtenName != null && (spec.isEmpty() || !writtenName.equals(spec.table()))) {
        connection().delete(writtenName);
        writtenName = null;
        installed = null;
      }
      if (spec.isEmpty()) {
        removeStaleTable(spec.table());
      } else if (!spec.equals(installed) || fingerprint.isEmpty()) {
        install(spec);
      } else if (!connection().fingerprint(spec.table()).equals(fingerprint)) {
        install(spec);
        onRestored(spec.table());
      }
      failureReported = false;
    } catch (SyscallException | UnsupportedKernelException e) {
      if (e instanceof UnsupportedKernelException) {
        pollTimer.cancel();
      }
      if (installed == null && !(e instanceof SyscallException call && call.isTransient())) {
        writtenName = null; // The kernel has refused the table.
      }
      if (!failureReported) {
        failureReported = true;
        boolean accepts = spec.dropsAddresses() && !spec.equals(installed);
        String effect = accepts ? "no_accept has no effect: packets are accepted. " : "";
        listener.on(new VrrpEvent.Warning("", effect + e.getMessage()));
      }
    }
  }

  private void install(TableSpec spec) {
    // If the response is lost, the kernel may have either table.
    fingerprint = OptionalLong.empty();
    writtenName = spec.table();
    connection().replace(buildTable(spec));
    installed = spec;
    fingerprint = connection().fingerprint(spec.table());
  }

  private void onRestored(String table) {
    restoreCount++;
    for (RunningInstance instance : runningInstances) {
      if (dropsVipTraffic(instance.config()) || instance.config().link().vmac() != null) {
        instance.count(VrrpCounter.RESTORED);
      }
    }
    String object = "nftables table inet " + table;
    switch (repairs.onRepair(System.nanoTime())) {
      case REPAIR -> listener.on(new VrrpEvent.Restored("", object, restoreCount));
      case CONFLICT ->
          listener.on(
              new VrrpEvent.Warning(
                  "",
                  object
                      + " is repeatedly changed by another program, and restored at most once a second:"
                      + " find out what else manages the firewall"));
      case NOTHING -> {}
    }
  }

  /** Removes a table of this daemon that exists although nothing needs to be dropped. */
  private void removeStaleTable(String table) {
    try {
      if (connection().fingerprint(table).isEmpty()) {
        return;
      }
    } catch (SyscallException | UnsupportedKernelException e) {
      // Without nf_tables, or the permission to use it, this daemon can have no table.
      if (!(e instanceof SyscallException failure)
          || failure.is(Errno.EINVAL)
          || failure.is(Errno.EOPNOTSUPP)
          || failure.is(Errno.EPERM)) {
        pollTimer.cancel();
      }
      return;
    }
    if (table.equals(defaultTableName) || connection().hasSet(table, defaultTableName)) {
      connection().delete(table);
      String text = "removed the nftables table inet " + table + ", which is out of date";
      listener.on(new VrrpEvent.Warning("", text));
    }
  }

  /** Returns the netlink connection to nftables, which is opened on first use. */
  private NftablesClient connection() {
    NftablesClient opened = nftables;
    if (opened == null) {
      opened = NftablesClient.open();
      nftables = opened;
    }
    return opened;
  }

  private NftTable buildTable(TableSpec spec) {
    List<byte[]> ipv4Keys = new ArrayList<>();
    List<byte[]> ipv6Keys = new ArrayList<>();
    for (String text : spec.droppedAddresses()) {
      InetAddress address = InetAddress.ofLiteral(text);
      (address instanceof Inet4Address ? ipv4Keys : ipv6Keys).add(address.getAddress());
    }
    List<NftTable.KeySet> sets = new ArrayList<>();
    sets.add(new NftTable.KeySet(defaultTableName, NftTable.KeyType.IPV4_ADDRESS, List.of()));
    sets.add(new NftTable.KeySet("vips4", NftTable.KeyType.IPV4_ADDRESS, ipv4Keys));
    sets.add(new NftTable.KeySet("vips6", NftTable.KeyType.IPV6_ADDRESS, ipv6Keys));
    sets.add(deviceSet("vmacs", spec.vmacNames()));
    List<NftTable.Rule> input = new ArrayList<>(dropVipRules(16, 24));
    List<NftTable.Rule> output = new ArrayList<>();
    output.add(
        NftTable.Rule.of(
            new Expression.OutInterface(),
            new Expression.In("vmacs"),
            new Expression.TransportProtocol(),
            new Expression.EqualTo(IGMP),
            Expression.Verdict.DROP));
    output.add(dropIcmpv6FromVmacs(new Expression.Between(MLD_QUERY, ROUTER_SOLICITATION)));
    output.add(dropIcmpv6FromVmacs(new Expression.EqualTo(MLD2_REPORT)));
    // The source address is at offset 12 in IPv4 and 8 in IPv6. The destination, which the input
    // chain tests, is at 16 and 24.
    output.addAll(dropVipRules(12, 8));
    int number = 0;
    for (Map.Entry<String, Set<String>> link : spec.droppedLinkLocals().entrySet()) {
      String device = "link" + ++number;
      String vips = device + "_vips6";
      List<byte[]> keys =
          link.getValue().stream().map(text -> InetAddress.ofLiteral(text).getAddress()).toList();
      sets.add(deviceSet(device, Set.of(link.getKey())));
      sets.add(new NftTable.KeySet(vips, NftTable.KeyType.IPV6_ADDRESS, keys));
      input.add(dropOnDevice(new Expression.InInterface(), device, 24, vips));
      output.add(dropOnDevice(new Expression.OutInterface(), device, 8, vips));
    }
    return new NftTable(
        spec.table(),
        sets,
        List.of(
            new NftTable.Chain(
                "in", NftTable.Hook.INPUT, spec.priority(), withCounters(spec, input)),
            new NftTable.Chain(
                "out", NftTable.Hook.OUTPUT, spec.priority(), withCounters(spec, output))));
  }

  private static NftTable.KeySet deviceSet(String name, Set<String> devices) {
    return new NftTable.KeySet(
        name,
        NftTable.KeyType.INTERFACE_NAME,
        devices.stream().map(n -> Arrays.copyOf(n.getBytes(StandardCharsets.UTF_8), 16)).toList());
  }

  /** Returns a rule that drops IPv6 packets whose device and address are in the named sets. */
  private static NftTable.Rule dropOnDevice(
      Expression device, String deviceSet, int addressOffset, String addressSet) {
    return NftTable.Rule.of(
        new Expression.Family(),
        new Expression.EqualTo(NFPROTO_IPV6),
        device,
        new Expression.In(deviceSet),
        new Expression.NetworkHeader(addressOffset, 16),
        new Expression.In(addressSet),
        Expression.Verdict.DROP);
  }

  /** Returns the rules with a counter inserted before each verdict, if counters are configured. */
  private static List<NftTable.Rule> withCounters(TableSpec spec, List<NftTable.Rule> rules) {
    if (!spec.counters()) {
      return rules;
    }
    List<NftTable.Rule> result = new ArrayList<>(rules.size());
    for (NftTable.Rule rule : rules) {
      List<Expression> expressions = new ArrayList<>(rule.expressions());
      expressions.add(expressions.size() - 1, new Expression.Counter());
      result.add(new NftTable.Rule(expressions));
    }
    return result;
  }

  private static NftTable.Rule dropIcmpv6FromVmacs(Expression types) {
    return NftTable.Rule.of(
        new Expression.OutInterface(),
        new Expression.In("vmacs"),
        new Expression.TransportProtocol(),
        new Expression.EqualTo(ICMPV6),
        new Expression.TransportHeader(0, 1),
        types,
        Expression.Verdict.DROP);
  }

  /**
   * Returns the rules that drop packets with a virtual address, except neighbor discovery. The
   * offsets select the source or the destination address in the IPv4 and IPv6 headers.
   */
  private static List<NftTable.Rule> dropVipRules(int offset4, int offset6) {
    return List.of(
        NftTable.Rule.of(
            new Expression.Family(),
            new Expression.EqualTo(NFPROTO_IPV4),
            new Expression.NetworkHeader(offset4, 4),
            new Expression.In("vips4"),
            Expression.Verdict.DROP),
        NftTable.Rule.of(
            new Expression.TransportProtocol(),
            new Expression.EqualTo(ICMPV6),
            new Expression.TransportHeader(0, 1),
            new Expression.Between(NEIGHBOR_SOLICITATION, NEIGHBOR_ADVERTISEMENT),
            Expression.Verdict.ACCEPT),
        NftTable.Rule.of(
            new Expression.Family(),
            new Expression.EqualTo(NFPROTO_IPV6),
            new Expression.NetworkHeader(offset6, 16),
            new Expression.In("vips6"),
            Expression.Verdict.DROP));
  }

  /** Stops polling and removes the table. */
  void close(StopRetry retry) {
    pollTimer.cancel();
    String table = writtenName;
    if (table != null) {
      try {
        retry.run(() -> connection().delete(table));
      } catch (SyscallException | UnsupportedKernelException e) {
        listener.on(new VrrpEvent.Warning("", String.valueOf(e.getMessage())));
      }
    }
    if (nftables != null) {
      nftables.close();
    }
  }
}
