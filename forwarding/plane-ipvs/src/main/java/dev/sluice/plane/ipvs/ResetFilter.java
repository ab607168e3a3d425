package dev.sluice.plane.ipvs;

import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.linux.nftables.NftTable;
import dev.sluice.linux.nftables.NftTable.Expression;
import dev.sluice.linux.nftables.NftTable.Hook;
import dev.sluice.linux.nftables.NftTable.KeyType;
import dev.sluice.lvs.ServiceTable;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.net.SocketException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/**
 * Builds the nftables table that keeps a connection alive while its entry is on the way from
 * another director. IPVS passes a segment without an entry on unchanged, which ends in a reset:
 *
 * <ul>
 *   <li>This host's stack answers a client's segment with a reset from the service's port.
 *   <li>A NAT server's segment reaches the client untranslated, and the client resets the server.
 * </ul>
 *
 * <p>The table drops these resets and not the segments, because a server on this host must still
 * get its own. A reset does not show a firewall mark, so for such a service the segments are
 * dropped instead, unless this host is one of its servers. All keys expire, so the table has no
 * effect soon after the daemon has died.
 */
final class ResetFilter {
  static final String TABLE = "sluice_resets";

  /** After the hooks of IPVS, whose priorities reach 100. */
  private static final int PRIORITY = 200;

  private static final int NFPROTO_IPV4 = 2;
  private static final int NFPROTO_IPV6 = 10;
  private static final int TCP_FLAGS_OFFSET = 13;
  private static final int SYN = 2;
  private static final int RST = 4;
  private static final int FTP_PORT = 21;

  /** One set, and the rule that looks packets up in it. */
  private record Lookup(Hook hook, KeyType type) {
    String setName() {
      return (hook + "_" + type).toLowerCase(Locale.ROOT);
    }
  }

  private final Map<Lookup, List<byte[]>> keys = new LinkedHashMap<>();

  private ResetFilter() {}

  static NftTable of(ServiceTable services, Duration lifetime) {
    var filter = new ResetFilter();
    services.services().forEach(filter::add);
    List<NftTable.KeySet> sets = new ArrayList<>();
    Map<Hook, List<NftTable.Rule>> rules = new EnumMap<>(Hook.class);
    filter.keys.forEach((lookup, all) -> {
      sets.add(new NftTable.KeySet(lookup.setName(), lookup.type, all, lifetime));
      rules.computeIfAbsent(lookup.hook, _ -> new ArrayList<>()).add(rule(lookup));
    });
    List<NftTable.Chain> chains = new ArrayList<>();
    rules.forEach(
        (hook, all) -> chains.add(new NftTable.Chain("hold_" + hook, hook, PRIORITY, all)));
    return new NftTable(TABLE, sets, chains);
  }

  private void add(ServiceTable.Service service) {
    VirtualServer.Key key = service.key();
    if (key.mark() == 0 && key.protocol() != Protocol.TCP) {
      return;
    }
    // FTP's data connections use other ports.
    boolean anyPort = key.port() == FTP_PORT && service.persistence().timeoutSeconds() > 0;
    if (key.mark() == 0) {
      add(Hook.OUTPUT, key.address(), anyPort ? 0 : key.port());
    } else if (service.reals().stream().noneMatch(real -> isLocal(real.key().address()))) {
      var mark = ByteBuffer.allocate(Integer.BYTES).order(ByteOrder.nativeOrder());
      add(new Lookup(Hook.INPUT, KeyType.MARK), mark.putInt((int) key.mark()).array());
    }
    for (ServiceTable.Real real : service.reals()) {
      if (real.method() == ForwardingMethod.NAT) {
        add(Hook.FORWARD, real.key().address(), anyPort ? 0 : real.key().port());
      }
    }
  }

  private static boolean isLocal(InetAddress address) {
    try {
      return NetworkInterface.getByInetAddress(address) != null;
    } catch (SocketException _) {
      return false;
    }
  }

  private void add(Hook hook, InetAddress address, int port) {
    byte[] bytes = address.getAddress();
    boolean ipv4 = bytes.length == 4;
    if (port == 0) {
      add(new Lookup(hook, ipv4 ? KeyType.IPV4_ADDRESS : KeyType.IPV6_ADDRESS), bytes);
    } else {
      add(
          new Lookup(hook, ipv4 ? KeyType.IPV4_ENDPOINT : KeyType.IPV6_ENDPOINT),
          ByteBuffer.allocate(bytes.length + 4).put(bytes).putShort((short) port).array());
    }
  }

  private void add(Lookup lookup, byte[] key) {
    keys.computeIfAbsent(lookup, _ -> new ArrayList<>()).add(key);
  }

  private static NftTable.Rule rule(Lookup lookup) {
    boolean byMark = lookup.type == KeyType.MARK;
    List<Expression> rule = new ArrayList<>();
    rule.add(new Expression.TransportProtocol());
    rule.add(new Expression.EqualTo(Protocol.TCP.number()));
    rule.add(new Expression.TransportHeader(TCP_FLAGS_OFFSET, 1));
    rule.add(new Expression.And(byMark ? SYN : RST));
    rule.add(new Expression.EqualTo(byMark ? 0 : RST));
    rule.addAll(byMark ? List.of(new Expression.Mark()) : loadEndpoint(lookup));
    rule.add(new Expression.In(lookup.setName()));
    rule.add(Expression.Verdict.DROP);
    return new NftTable.Rule(rule);
  }

  /** Loads the source of this host's reset, or the destination of a forwarded one. */
  private static List<Expression> loadEndpoint(Lookup lookup) {
    boolean ipv4 = lookup.type == KeyType.IPV4_ADDRESS || lookup.type == KeyType.IPV4_ENDPOINT;
    boolean hasPort = lookup.type == KeyType.IPV4_ENDPOINT || lookup.type == KeyType.IPV6_ENDPOINT;
    boolean source = lookup.hook == Hook.OUTPUT;
    int width = ipv4 ? 4 : 16;
    // In both headers, the destination follows the source.
    var address = new Expression.NetworkHeader((ipv4 ? 12 : 8) + (source ? 0 : width), width);
    return List.of(
        new Expression.Family(),
        new Expression.EqualTo(ipv4 ? NFPROTO_IPV4 : NFPROTO_IPV6),
        hasPort ? new Expression.Endpoint(address, source ? 0 : 2) : address);
  }
}
