package dev.sluice.config.read.service;

import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.config.model.forwarding.Tunnel;
import dev.sluice.config.model.service.ServerSource;
import dev.sluice.config.read.check.CheckSettings;
import dev.sluice.config.read.check.CheckerBuilder;
import dev.sluice.config.table.ScriptCommand;
import dev.sluice.config.text.TextSpan;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** {@code real_server} while it is read; null where nothing was written. */
public final class RealServerBuilder {
  public final InetAddress address;
  int port;
  final TextSpan at;
  @Nullable Integer weight;
  public @Nullable ForwardingMethod method;
  @Nullable Boolean inhibitOnFailure;
  public @Nullable CheckSettings checkSettings;
  private @Nullable Details details;
  private @Nullable List<CheckerBuilder> checkers;

  /** Whether it has a check; the builders of its checks are let go once they are complete. */
  boolean checked;

  /** What most servers do not say: made when first written, as there may be very many servers. */
  static final class Details {
    private static final Details NONE = new Details();

    @Nullable ScriptCommand notifyUp;
    @Nullable ScriptCommand notifyDown;
    @Nullable Tunnel tunnel;
    long upperThreshold;
    long lowerThreshold;
    @Nullable Boolean smtpAlert;
    @Nullable String snmpName;
    @Nullable String name;

    /** Not null: the block stands for all servers from there. */
    ServerSource.@Nullable Origin origin;
  }

  RealServerBuilder(InetAddress address, int port, TextSpan at) {
    this.address = address;
    this.port = port;
    this.at = at;
  }

  /** Options that its checks inherit; made when the first one is written. */
  public CheckSettings checkSettings() {
    if (checkSettings == null) {
      checkSettings = new CheckSettings();
    }
    return checkSettings;
  }

  /** Whether it runs no script and follows nothing that is defined elsewhere. */
  boolean standsAlone() {
    Details written = written();
    if (written.notifyUp != null || written.notifyDown != null || written.origin != null) {
      return false;
    }
    for (CheckerBuilder checker : checkers == null ? List.<CheckerBuilder>of() : checkers) {
      if (!checker.standsAlone()) {
        return false;
      }
    }
    return true;
  }

  /** To write them. */
  Details details() {
    if (details == null) {
      details = new Details();
    }
    return details;
  }

  /** To read them. */
  Details written() {
    return details == null ? Details.NONE : details;
  }

  public void add(CheckerBuilder checker) {
    if (checkers == null) {
      checkers = new ArrayList<>(1);
    }
    checkers.add(checker);
    checked = true;
  }

  /** The checks of this server, which are let go here. */
  public List<CheckerBuilder> takeCheckers() {
    List<CheckerBuilder> taken = checkers == null ? List.of() : checkers;
    checkers = null;
    return taken;
  }
}
