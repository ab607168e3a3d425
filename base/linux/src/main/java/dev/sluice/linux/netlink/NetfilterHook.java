package dev.sluice.linux.netlink;

import dev.sluice.linux.Errno;
import dev.sluice.linux.SyscallException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * A place at which the kernel passes packets to firewall rules: a base chain of nftables, or a
 * table of iptables-legacy. It comes from the kernel, so it needs none of the firewall's tools.
 *
 * @param family the table's family as nft(8) names it, such as {@code inet}
 * @param chain the chain's name; empty for iptables-legacy
 * @param nat whether the rules can translate addresses
 * @param devices the interfaces of the hooks ingress and egress
 */
public record NetfilterHook(
    String family, String table, String chain, boolean nat, List<String> devices) {
  // The requests and attributes are those of linux/netfilter/nf_tables.h.
  private static final int NETLINK_NETFILTER = 12;
  private static final int GETTABLE = 10 << 8 | 1;
  private static final int GETCHAIN = 10 << 8 | 4;
  private static final int TABLE_NAME = 1;
  private static final int TABLE_FLAGS = 2;
  private static final int DORMANT = 1;
  private static final int CHAIN_NAME = 3;
  private static final int CHAIN_HOOK = 4;
  private static final int CHAIN_POLICY = 5;
  private static final int CHAIN_USE = 6;
  private static final int CHAIN_TYPE = 7;
  private static final int HOOK_DEVICE = 3;
  private static final int HOOK_DEVICES = 4;
  private static final int DEVICE_NAME = 1;
  private static final int NFGENMSG = 4;
  private static final Map<Integer, String> FAMILIES =
      Map.of(1, "inet", 2, "ip", 3, "arp", 5, "netdev", 7, "bridge", 10, "ip6");

  /** Returns whether this is a table of iptables-legacy. */
  public boolean legacy() {
    return chain.isEmpty();
  }

  /**
   * Lists the hooks of the calling thread's network namespace. Chains that accept everything
   * without a rule are left out, and so are those of dormant tables.
   *
   * @throws SyscallException without CAP_NET_ADMIN
   * @throws IOException if the tables of iptables-legacy cannot be read
   */
  public static List<NetfilterHook> withRules() throws IOException {
    var hooks = new ArrayList<NetfilterHook>();
    try (NetlinkSocket socket = NetlinkSocket.open(NETLINK_NETFILTER)) {
      var dormant = new HashSet<String>();
      String attempt = "list the chains of nftables";
      socket.dump(GETTABLE, out -> out.u32(0), dormant::clear, r -> table(r, dormant), attempt);
      socket.dump(GETCHAIN, out -> out.u32(0), hooks::clear, r -> chain(r, hooks), attempt);
      hooks.removeIf(hook -> dormant.contains(hook.family + " " + hook.table));
    } catch (SyscallException e) {
      // These say that the kernel has no nftables.
      if (!e.is(Errno.EPROTONOSUPPORT) && !e.is(Errno.EOPNOTSUPP) && !e.is(Errno.EINVAL)) {
        throw e;
      }
    }
    for (String family : List.of("ip", "ip6")) {
      Path names = Path.of("/proc/thread-self/net/" + family + "_tables_names");
      for (String table : Files.exists(names) ? Files.readAllLines(names) : List.<String>of()) {
        hooks.add(new NetfilterHook(family, table, "", table.equals("nat"), List.of()));
      }
    }
    return hooks;
  }

  private static String family(NetlinkReader message) {
    return FAMILIES.getOrDefault(message.u8(0), "?");
  }

  private static void table(NetlinkReader message, Set<String> dormant) {
    String name = "";
    message.attributes(NFGENMSG);
    while (message.nextAttribute()) {
      if (message.attributeType() == TABLE_NAME) {
        name = message.attributeString();
      } else if (message.attributeType() == TABLE_FLAGS
          && (Integer.reverseBytes(message.attributeU32()) & DORMANT) != 0) {
        dormant.add(family(message) + " " + name);
      }
    }
  }

  private static void chain(NetlinkReader message, List<NetfilterHook> hooks) {
    Map<Integer, String> names = new HashMap<>();
    var devices = new LinkedHashSet<String>();
    boolean used = false;
    message.attributes(NFGENMSG);
    while (message.nextAttribute()) {
      switch (message.attributeType()) {
        case TABLE_NAME, CHAIN_NAME, CHAIN_TYPE ->
            names.put(message.attributeType(), message.attributeString());
        case CHAIN_POLICY -> used |= message.attributeU32() == 0; // NF_DROP
        case CHAIN_USE -> used |= message.attributeU32() != 0; // the number of rules
        case CHAIN_HOOK -> readDevices(message, HOOK_DEVICE, devices);
        default -> {}
      }
    }
    String type = names.get(CHAIN_TYPE);
    if (used && type != null) {
      hooks.add(
          new NetfilterHook(
              family(message),
              names.getOrDefault(TABLE_NAME, ""),
              names.getOrDefault(CHAIN_NAME, ""),
              type.equals("nat"),
              List.copyOf(devices)));
    }
  }

  private static void readDevices(NetlinkReader message, int attribute, Set<String> devices) {
    long outer = message.enter(0);
    while (message.nextAttribute()) {
      if (message.attributeType() == attribute) {
        devices.add(message.attributeString());
      } else if (attribute == HOOK_DEVICE && message.attributeType() == HOOK_DEVICES) {
        readDevices(message, DEVICE_NAME, devices);
      } else if (attribute == DEVICE_NAME) {
        devices.add(message.attributeString() + "*"); // the prefix of several names
      }
    }
    message.leave(outer);
  }
}
