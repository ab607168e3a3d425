package dev.sluice.config.read.service;

import dev.sluice.config.model.forwarding.ConnectionLimits.SynProxy;
import dev.sluice.config.model.forwarding.Forwarding;
import dev.sluice.config.model.forwarding.FullNat;
import dev.sluice.config.model.service.RealServer;
import dev.sluice.config.model.service.VirtualServer.SorryServer;
import dev.sluice.config.table.Args;
import dev.sluice.config.table.Block;
import dev.sluice.config.table.Setting;
import dev.sluice.config.table.Types;
import dev.sluice.config.table.ValueType;
import dev.sluice.config.table.Values;
import dev.sluice.config.text.Diagnostics;
import dev.sluice.linux.Addresses;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Services whose clients answer the director before a server hears of them. */
final class SynProxies {
  static final Block<Values> ROWS = Block.part();

  private static final Setting<SynProxy> SYN_PROXY =
      ROWS.value("syn_proxy", Types.optional(new When(), SynProxy.ON))
          .byDefault(SynProxy.OFF)
          .since("sluice")
          .fromOutside()
          .meaning(
              "With lb_kind NAT or FNAT and TCP: the director answers SYNs with cookies, and"
                  + " contacts a server only after the client completes the handshake. auto: only"
                  + " while more than RATE connections a second (1000) stay half open.");

  private SynProxies() {}

  /** {@code on}, {@code off}, or {@code auto [RATE]}. */
  private static final class When implements ValueType<SynProxy> {
    private static final ValueType<SynProxy> WORD =
        Types.oneOf(Map.of("off", SynProxy.OFF, "on", SynProxy.ON, "auto", SynProxy.auto(1000)));
    private static final ValueType<Integer> RATE = Types.integer(1, Integer.MAX_VALUE);

    @Override
    public String syntax() {
      return "on|off|auto [RATE]";
    }

    @Override
    public @Nullable SynProxy read(Args args) {
      SynProxy when = WORD.read(args);
      Integer rate = when != null && when.above() > 0 && args.hasNext() ? RATE.read(args) : null;
      return rate == null ? when : SynProxy.auto(rate);
    }

    @Override
    public List<String> accepted() {
      return List.of("on", "off", "auto", "auto 1");
    }

    @Override
    public List<String> refused() {
      return List.of("always", "auto 0", "auto often");
    }

    @Override
    public List<String> words() {
      return WORD.words();
    }
  }

  /** What is written, unless the service cannot have it. */
  static SynProxy of(
      VirtualServerBuilder b,
      List<RealServer> reals,
      @Nullable SorryServer sorry,
      boolean ipv4,
      Diagnostics diagnostics) {
    if (!b.get(SYN_PROXY).wanted()) {
      return SynProxy.OFF;
    }
    if (!b.carriesTcp()) {
      diagnostics.lint(
          b.at(SYN_PROXY),
          "syn-proxy",
          "syn_proxy is for TCP, and virtual_server " + b.label() + " is not",
          "it stays off",
          "remove the line");
      return SynProxy.OFF;
    }
    for (RealServer real : reals) {
      if (!fits(b, real.address(), real.forwarding(), ipv4, diagnostics)) {
        return SynProxy.OFF;
      }
    }
    return sorry == null || fits(b, sorry.address(), sorry.forwarding(), ipv4, diagnostics)
        ? b.get(SYN_PROXY)
        : SynProxy.OFF;
  }

  private static boolean fits(
      VirtualServerBuilder b,
      InetAddress server,
      Forwarding way,
      boolean ipv4,
      Diagnostics diagnostics) {
    boolean answers = way.method().translates();
    if (answers && server instanceof Inet4Address == ipv4) {
      return true;
    }
    diagnostics.lint(
        b.at(SYN_PROXY),
        "syn-proxy",
        "syn_proxy of virtual_server "
            + b.label()
            + (answers
                ? " needs servers of its clients' IP version, and "
                : " needs lb_kind NAT or FNAT for each server, and ")
            + Addresses.text(server)
            + " has "
            + (answers ? "the other" : way.method()),
        "it stays off: servers receive every SYN",
        answers
            ? "an address of the same version, or remove the line"
            : "remove the line, or use lb_kind NAT or FNAT (" + FullNat.CAVEAT + ")");
    return false;
  }
}
