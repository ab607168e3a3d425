package dev.sluice.config.read.service;

import dev.sluice.config.model.forwarding.ConnectionLimits.Net;
import dev.sluice.config.model.service.MarkMatch;
import dev.sluice.config.table.AddressLiterals;
import dev.sluice.config.table.Args;
import dev.sluice.config.table.Block;
import dev.sluice.config.table.Context;
import dev.sluice.config.table.Setting;
import dev.sluice.config.table.Types;
import dev.sluice.config.table.Values;
import dev.sluice.config.text.Word;
import dev.sluice.linux.Addresses;
import dev.sluice.linux.Suggestion;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * DPVS's lists of clients, {@code allow_address_group} and {@code deny_address_group}. They become
 * the {@code allow} and {@code deny} of the services that name them.
 */
public final class ClientGroups {
  static final String ALLOW = "allow_address_group";
  static final String DENY = "deny_address_group";

  /** The keywords of a virtual_server that name them. */
  static final Block<Values> ROWS = Block.part();

  static final Setting<Word> WADDR_GROUP_NAME =
      ROWS.value("waddr_group_name", Types.samples(Types.word("NAME"), List.of(), List.of()))
          .since("sluice")
          .meaning("As allow, with the clients of an " + ALLOW + "; an empty one has no effect.");

  static final Setting<Word> DADDR_GROUP_NAME =
      ROWS.value("daddr_group_name", Types.samples(Types.word("NAME"), List.of(), List.of()))
          .since("sluice")
          .meaning("As deny, with the clients of a " + DENY + ".");

  final Map<String, Group> allowed = new LinkedHashMap<>();
  final Map<String, Group> denied = new LinkedHashMap<>();

  /** Those of one service. */
  record Lists(List<Net> allow, List<Net> deny) {}

  static final class Group {
    final String name;
    final List<Net> nets = new ArrayList<>();

    /** It has lines, valid or not. */
    boolean written;

    Group(String name) {
      this.name = name;
    }

    List<Net> of(boolean ipv4) {
      return nets.stream().filter(net -> net.address() instanceof Inet4Address == ipv4).toList();
    }
  }

  static void line(Group group, Args args) {
    for (Word word = args.poll(); word != null; word = args.poll()) {
      group.written = true;
      List<Net> nets = parse(word.text());
      if (nets != null) {
        group.nets.addAll(nets);
      } else {
        boolean ipset = word.text().startsWith("ipset:");
        args.diagnostics()
            .error(
                word.at(),
                "not-a-network",
                ipset
                    ? "sluice does not read the ipsets of DPVS"
                    : "'"
                        + word.text()
                        + "' is not an address, network or range of up to 255 addresses",
                "these clients are not in the group " + group.name,
                "one per line: 192.0.2.5, 192.0.2.8-11, 198.51.100.0/24");
      }
    }
  }

  private static @Nullable List<Net> parse(String text) {
    int dash = text.indexOf('-');
    if (dash < 0) {
      MarkMatch.Net net = MatchLine.net(text);
      return net == null ? null : List.of(new Net(net.address(), net.bits()));
    }
    InetAddress first = AddressLiterals.parse(text.substring(0, dash));
    InetAddress last =
        first == null ? null : ServiceSyntax.rangeEnd(first, text.substring(dash + 1));
    List<InetAddress> all =
        first == null || last == null ? null : LocalAddresses.between(first, last);
    return all == null
        ? null
        : all.stream().map(one -> new Net(one, Byte.SIZE * one.getAddress().length)).toList();
  }

  /** A service's own lists, with the clients of its IP version from the groups that it names. */
  Lists addTo(Lists own, VirtualServerBuilder b, boolean ipv4, Context context) {
    if (!b.has(WADDR_GROUP_NAME) && !b.has(DADDR_GROUP_NAME)) {
      return own;
    }
    Set<Net> allow = new LinkedHashSet<>(own.allow);
    Set<Net> deny = new LinkedHashSet<>(own.deny);
    List<Group> allowing = find(b.all(WADDR_GROUP_NAME), allowed, ALLOW, context);
    allowing.forEach(group -> allow.addAll(group.of(ipv4)));
    for (Group group : find(b.all(DADDR_GROUP_NAME), denied, DENY, context)) {
      for (Net banned : group.of(ipv4)) {
        deny.add(banned);
        // In DPVS the deny list always wins; here a longer prefix does, unless it is denied, too.
        if (banned.bits() < Addresses.width(banned.address())) {
          allow.stream()
              .filter(net -> net.bits() > banned.bits() && banned.contains(net.address()))
              .forEach(deny::add);
        }
      }
    }
    if (allow.isEmpty() && allowing.stream().anyMatch(group -> group.written)) {
      // An empty allow list would admit everybody.
      deny.add(new Net(InetAddress.ofLiteral(ipv4 ? "0.0.0.0" : "::"), 0));
      context
          .diagnostics()
          .lint(
              b.all(WADDR_GROUP_NAME).getFirst().at(),
              "nobody-allowed",
              "the %s of virtual_server %s has no IPv%d client"
                  .formatted(ALLOW, b.label(), ipv4 ? 4 : 6),
              "nobody is served",
              "add its clients to the group, or remove this line");
    }
    return new Lists(List.copyOf(allow), List.copyOf(deny));
  }

  private static List<Group> find(
      List<Word> names, Map<String, Group> groups, String block, Context context) {
    List<Group> found = new ArrayList<>();
    for (Word name : names) {
      Group group = groups.get(name.text());
      if (group != null) {
        found.add(group);
      } else {
        context
            .diagnostics()
            .error(
                name.at(),
                "unknown-group",
                context.thereIsNo(block, name.text(), ""),
                "the line is ignored, and keeps no client out",
                Suggestion.inFile(name.text(), groups.keySet())
                    .map(near -> "did you mean '" + near + "'?")
                    .orElse(block + " " + name.text() + " { ADDRESS }"));
      }
    }
    return found;
  }
}
