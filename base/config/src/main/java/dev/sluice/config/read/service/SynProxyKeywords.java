package dev.sluice.config.read.service;

import dev.sluice.config.model.forwarding.ConnectionLimits.SynProxy;
import dev.sluice.config.model.forwarding.Forwarding;
import dev.sluice.config.model.forwarding.FullNat;
import dev.sluice.config.model.service.RealServer;
import dev.sluice.config.model.service.VirtualServer.SorryServer;
import dev.sluice.config.table.KeywordTable;
import dev.sluice.config.table.LineArguments;
import dev.sluice.config.table.ParsedValues;
import dev.sluice.config.table.Setting;
import dev.sluice.config.table.ValueType;
import dev.sluice.config.table.ValueTypes;
import dev.sluice.config.text.DiagnosticCollector;
import dev.sluice.linux.Addresses;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Declares the {@code syn_proxy} keyword of {@code virtual_server}, and checks that a service can
 * use it. With a SYN proxy, the director completes the client's handshake with SYN cookies before
 * it contacts a real server. That needs TCP, NAT or full NAT, and servers of the clients' IP
 * version.
 */
final class SynProxyKeywords {
  static final KeywordTable<ParsedValues> KEYWORDS = KeywordTable.part();

  private static final Setting<SynProxy> SYN_PROXY =
      KEYWORDS
          .value("syn_proxy", ValueTypes.optional(new ModeType(), SynProxy.ON))
          .byDefault(SynProxy.OFF)
          .since("sluice")
          .allowUntrusted()
          .meaning(
              "With lb_kind NAT or FNAT and TCP: the director answers SYNs with cookies, and"
                  + " contacts a server only after the client completes the handshake. auto: only"
                  + " while more than RATE connections a second (1000) stay half open.");

  private SynProxyKeywords() {}

  /** Parses the mode: {@code on}, {@code off}, or {@code auto [RATE]}. */
  private static final class ModeType implements ValueType<SynProxy> {
    private static final ValueType<SynProxy> WORD =
        ValueTypes.oneOf(
            Map.of("off", SynProxy.OFF, "on", SynProxy.ON, "auto", SynProxy.auto(1000)));
    private static final ValueType<Integer> RATE = ValueTypes.integer(1, Integer.MAX_VALUE);

    @Override
    public String syntax() {
      return "on|off|auto [RATE]";
    }

    @Override
    public @Nullable SynProxy read(LineArguments args) {
      SynProxy when = WORD.read(args);
      Integer rate = when != null && when.above() > 0 && args.hasNext() ? RATE.read(args) : null;
      return rate == null ? when : SynProxy.auto(rate);
    }

    @Override
    public List<String> validExamples() {
      return List.of("on", "off", "auto", "auto 1");
    }

    @Override
    public List<String> invalidExamples() {
      return List.of("always", "auto 0", "auto often");
    }

    @Override
    public List<String> choices() {
      return WORD.choices();
    }
  }

  /**
   * Returns the configured mode, or {@code OFF} with a warning if the service cannot use a SYN
   * proxy.
   */
  static SynProxy of(
      VirtualServerBuilder b,
      List<RealServer> reals,
      @Nullable SorryServer sorry,
      boolean ipv4,
      DiagnosticCollector diagnostics) {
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
      if (!supportsSynProxy(b, real.address(), real.forwarding(), ipv4, diagnostics)) {
        return SynProxy.OFF;
      }
    }
    return sorry == null
            || supportsSynProxy(b, sorry.address(), sorry.forwarding(), ipv4, diagnostics)
        ? b.get(SYN_PROXY)
        : SynProxy.OFF;
  }

  private static boolean supportsSynProxy(
      VirtualServerBuilder b,
      InetAddress server,
      Forwarding forwarding,
      boolean ipv4,
      DiagnosticCollector diagnostics) {
    boolean translates = forwarding.method().translates();
    if (translates && server instanceof Inet4Address == ipv4) {
      return true;
    }
    diagnostics.lint(
        b.at(SYN_PROXY),
        "syn-proxy",
        "syn_proxy of virtual_server "
            + b.label()
            + (translates
                ? " needs servers of its clients' IP version, and "
                : " needs lb_kind NAT or FNAT for each server, and ")
            + Addresses.text(server)
            + " has "
            + (translates ? "the other" : forwarding.method()),
        "it stays off: servers receive every SYN",
        translates
            ? "an address of the same version, or remove the line"
            : "remove the line, or use lb_kind NAT or FNAT (" + FullNat.CAVEAT + ")");
    return false;
  }
}
