package dev.sluice.config.read.vrrp;

import dev.sluice.config.model.vrrp.Authentication;
import dev.sluice.config.model.vrrp.HmacAuthentication;
import dev.sluice.config.text.Diagnostics;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/** Completes {@code authentication} and {@code auth_hmac}, and reports what does not fit. */
final class InstanceAuthentication {
  private final Diagnostics diagnostics;

  InstanceAuthentication(Diagnostics diagnostics) {
    this.diagnostics = diagnostics;
  }

  /** {@code authentication}, which only version 2 has. */
  Authentication ofVersion2(InstanceBuilder b, boolean strict, boolean ipv6, int version) {
    if (b.authType == null) {
      if (b.authPassword != null && version == 2) {
        diagnostics.lint(
            b.at,
            "authentication",
            "vrrp_instance " + b.name + " has auth_pass, and no auth_type that is understood",
            "its adverts carry no password, and those of others need none",
            "auth_type PASS");
      }
      return new Authentication.None();
    }
    String reason = null;
    if (strict) {
      reason = "strict mode has no authentication";
    } else if (version == 3) {
      reason = "version 3 has no authentication";
    } else if (b.authPassword == null || b.authPassword.isEmpty()) {
      reason = "authentication needs auth_pass";
    } else if (ipv6) {
      reason = "authentication is for IPv4 only";
    }
    if (reason != null || b.authPassword == null) {
      diagnostics.error(
          b.authAt,
          "authentication",
          reason == null ? "" : reason,
          "authentication is ignored",
          version == 3 ? "remove the block, or use version 2 on all routers" : "");
      return new Authentication.None();
    }
    return switch (b.authType) {
      case PASS -> new Authentication.Pass(b.authPassword);
      case AH -> new Authentication.Ah(b.authPassword);
    };
  }

  /** {@code auth_hmac}; null: none. */
  @Nullable HmacAuthentication hmac(InstanceBuilder b, boolean strict) {
    if (b.hmac == null) {
      return null;
    }
    if (b.authType != null) {
      diagnostics.error(
          b.authAt,
          "authentication",
          "auth_hmac and authentication exclude one another",
          "authentication is dropped",
          "");
    }
    if (!b.hmac.activeKeyKnown()) {
      diagnostics.error(
          b.hmacAt,
          "no-active-key",
          "active_key " + b.hmac.activeKey + " is not defined",
          "auth_hmac is dropped",
          "");
      return null;
    }
    return b.hmac.build(
        b.advertInterval == null ? Duration.ofSeconds(1) : b.advertInterval, strict);
  }
}
