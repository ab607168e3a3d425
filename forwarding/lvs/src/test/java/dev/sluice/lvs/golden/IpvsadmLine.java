package dev.sluice.lvs.golden;

import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.model.forwarding.Tunnel;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.lvs.ServiceTable.Features;
import dev.sluice.lvs.ServiceTable.Persistence;
import dev.sluice.lvs.ServiceTable.Real;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.lvs.ServiceTable.Scheduling;
import dev.sluice.lvs.contract.SampleServers;
import java.net.InetAddress;
import java.util.List;

/** A line of {@code ipvsadm}'s, as recordings have them: short options, one word each. */
public record IpvsadmLine(List<String> words) {
  /** Behind the word {@code ipvsadm}. */
  public static IpvsadmLine of(String line) {
    return new IpvsadmLine(List.of(line.strip().split("\\s+", -1)));
  }

  /** The command: {@code -A}, {@code -e}, … */
  public String command() {
    return words.getFirst();
  }

  boolean has(String option) {
    return words.contains(option);
  }

  private String after(String option, String otherwise) {
    int at = words.indexOf(option);
    boolean there = at >= 0 && at + 1 < words.size() && !words.get(at + 1).matches("-[a-zA-Z-].*");
    return there ? words.get(at + 1) : otherwise;
  }

  /** Which service it is about. */
  public VirtualServer.Key service() {
    if (has("-f")) {
      return VirtualServer.Key.ofMark(Long.parseLong(after("-f", "")), has("-6") ? 6 : 4);
    }
    String option = has("-t") ? "-t" : has("-u") ? "-u" : "--sctp-service";
    Protocol protocol = has("-t") ? Protocol.TCP : has("-u") ? Protocol.UDP : Protocol.SCTP;
    RealKey at = endpoint(after(option, ""), 0);
    return new VirtualServer.Key(at.address(), at.port(), protocol);
  }

  /** {@code -s} and {@code -b}. */
  public Scheduling scheduling() {
    return Scheduling.of(after("-s", "wlc"), List.of(after("-b", "").split(",", -1)));
  }

  /** {@code -p} and {@code -M}: a mask for IPv4, a length for IPv6. */
  public Persistence persistence() {
    if (!has("-p")) {
      return Persistence.NONE;
    }
    VirtualServer.Key service = service();
    String mask = after("-M", service.ipv6() ? "128" : "255.255.255.255");
    int prefix = 0;
    if (mask.indexOf('.') < 0) {
      prefix = Integer.parseInt(mask);
    } else {
      for (byte octet : InetAddress.ofLiteral(mask).getAddress()) {
        prefix += Integer.bitCount(octet & 0xff);
      }
    }
    return new Persistence(Long.parseLong(after("-p", "360")), prefix);
  }

  /** {@code -o} and {@code --pe}. */
  public Features features() {
    return Features.of(has("-o"), has("--pe") ? after("--pe", "") : null);
  }

  /** {@code -r}; only NAT has a port of its own. */
  public RealKey server() {
    VirtualServer.Key service = service();
    RealKey real = endpoint(after("-r", ""), service.port());
    boolean own = has("-m") || has("-d") || service.mark() != 0;
    return own ? real : new RealKey(real.address(), service.port());
  }

  /** {@code -r} with all that belongs to it. */
  public Real real() {
    return SampleServers.of(
        server(),
        Integer.parseInt(after("-w", "1")),
        has("-m") ? ForwardingMethod.NAT : has("-i") ? ForwardingMethod.TUN : ForwardingMethod.DR,
        Long.parseLong(after("-x", "0")),
        Long.parseLong(after("-y", "0")),
        tunnel());
  }

  private Tunnel tunnel() {
    return new Tunnel(
        switch (after("--tun-type", "ipip")) {
          case "gue" -> Tunnel.Type.GUE;
          case "gre" -> Tunnel.Type.GRE;
          default -> Tunnel.Type.IPIP;
        },
        Integer.parseInt(after("--tun-port", "0")),
        has("--tun-remcsum")
            ? Tunnel.Checksum.REMCSUM
            : has("--tun-csum") ? Tunnel.Checksum.CSUM : Tunnel.Checksum.NONE);
  }

  /** {@code 10.0.0.1:80}, {@code 10.0.0.1}, {@code [2001:db8::1]:80}, {@code 2001:db8::1}. */
  static RealKey endpoint(String text, int port) {
    int bracket = text.indexOf(']');
    boolean bare = bracket < 0 && text.indexOf(':') != text.lastIndexOf(':');
    int colon = bare ? -1 : text.indexOf(':', Math.max(bracket, 0));
    String address =
        bracket >= 0 ? text.substring(1, bracket) : colon < 0 ? text : text.substring(0, colon);
    return new RealKey(
        InetAddress.ofLiteral(address),
        colon < 0 ? port : Integer.parseInt(text.substring(colon + 1)));
  }
}
