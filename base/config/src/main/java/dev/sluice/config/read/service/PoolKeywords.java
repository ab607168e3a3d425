package dev.sluice.config.read.service;

import static dev.sluice.config.read.check.PaceKeywords.ALPHA;
import static dev.sluice.config.read.service.ServiceKeywords.HA_SUSPEND;
import static dev.sluice.config.read.service.ServiceKeywords.LB_KIND;

import dev.sluice.config.model.service.PoolPolicy;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.config.table.Args;
import dev.sluice.config.table.Block;
import dev.sluice.config.table.ScriptCommand;
import dev.sluice.config.table.Setting;
import dev.sluice.config.table.Types;
import dev.sluice.config.table.Values;
import dev.sluice.config.text.TextSpan;
import java.net.InetAddress;
import org.jspecify.annotations.Nullable;

/** {@code virtual_server}: its quorum, and its sorry server. */
final class PoolKeywords {
  static final Block<Values> ROWS = Block.part();

  static {
    ROWS.flag("alpha")
        .sameAs(ALPHA)
        .fromOutside()
        .meaning("Real servers start down until their first success.");
  }

  private static final Setting<Boolean> OMEGA =
      ROWS.flag("omega")
          .fromOutside()
          .meaning("Also run quorum and real-server scripts on shutdown.");

  static final Setting<Integer> QUORUM =
      ROWS.value("quorum", Types.integer(1, Integer.MAX_VALUE))
          .byDefault(1)
          .fromOutside()
          .meaning("The minimum total weight of healthy servers that keeps the service up.");

  static final Setting<Integer> HYSTERESIS =
      ROWS.value("hysteresis", Types.integer(0, Integer.MAX_VALUE))
          .byDefault(0)
          .fromOutside()
          .meaning(
              "The service goes down below quorum minus this value, and comes back up at quorum plus this value.");

  static final Setting<ScriptCommand> QUORUM_UP =
      ROWS.value("quorum_up", Types.command())
          .meaning("Script to run when the quorum is regained.");

  static final Setting<ScriptCommand> QUORUM_DOWN =
      ROWS.value("quorum_down", Types.command()).meaning("Script to run when the quorum is lost.");

  static final Setting<Sorry> SORRY_SERVER =
      ROWS.value("sorry_server", Types.address(), PoolKeywords::sorry)
          .fromOutside()
          .meaning("ADDRESS [PORT] that takes all traffic while there is no quorum.");

  private static final Setting<Boolean> SORRY_SERVER_INHIBIT =
      ROWS.flag("sorry_server_inhibit", PoolKeywords::inhibit)
          .fromOutside()
          .meaning(
              "When the sorry server is no longer needed, set its weight to 0 instead of removing it.");

  static final Setting<LbKind.Value> SORRY_SERVER_LVS_METHOD =
      ROWS.value("sorry_server_lvs_method", new LbKind())
          .inherits(LB_KIND)
          .faultMeans("lb_kind applies")
          .fromOutside()
          .meaning("The forwarding method for the sorry server.");

  /** {@code sorry_server} as it is written; port 0: none is. */
  record Sorry(InetAddress address, int port, TextSpan at) {}

  private PoolKeywords() {}

  static VirtualServer.Pool build(
      Values b, VirtualServer.@Nullable SorryServer sorry, @Nullable PoolPolicy policy) {
    return new VirtualServer.Pool(
        b.get(ALPHA),
        b.get(OMEGA),
        b.get(QUORUM),
        b.get(HYSTERESIS),
        sorry,
        b.get(SORRY_SERVER_INHIBIT),
        b.get(HA_SUSPEND),
        policy);
  }

  private static @Nullable Sorry sorry(Values b, InetAddress address, Args args) {
    Integer port = ServiceSyntax.port(args, "the sorry server is ignored");
    return port == null ? null : new Sorry(address, port, args.words().get(1).at());
  }

  private static Boolean inhibit(Values b, Boolean on, Args args) {
    if (!b.has(SORRY_SERVER)) {
      args.diagnostics()
          .warning(
              args.at(),
              "no-sorry-server",
              "there is no sorry_server above this line",
              "keepalived ignores it",
              "write it below the line 'sorry_server ADDRESS PORT'");
    }
    return on;
  }
}
