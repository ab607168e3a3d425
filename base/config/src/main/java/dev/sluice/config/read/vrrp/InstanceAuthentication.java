package dev.sluice.config.read.vrrp;

import static dev.sluice.config.read.vrrp.AdvertKeywords.AUTH_PASS;
import static dev.sluice.config.read.vrrp.AdvertKeywords.AUTH_TYPE;
import static dev.sluice.config.read.vrrp.HmacBuilder.ACTIVE_KEY;
import static dev.sluice.config.read.vrrp.InstanceKeywords.ADVERT_INT;

import dev.sluice.config.model.vrrp.Authentication;
import dev.sluice.config.model.vrrp.HmacAuthentication;
import dev.sluice.config.text.Diagnostics;
import org.jspecify.annotations.Nullable;

/** Completes {@code authentication} and {@code auth_hmac}, and reports what does not fit. */
final class InstanceAuthentication {
  private final Diagnostics diagnostics;

  InstanceAuthentication(Diagnostics diagnostics) {
    this.diagnostics = diagnostics;
  }

  /** {@code authentication}, which only version 2 has. */
  Authentication ofVersion2(InstanceBuilder b, boolean strict, boolean ipv6, int version) {
    if (!b.has(AUTH_TYPE)) {
      if (b.has(AUTH_PASS) && version == 2) {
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
    } else if (!b.has(AUTH_PASS) || b.get(AUTH_PASS).isEmpty()) {
      reason = "authentication needs auth_pass";
    } else if (ipv6) {
      reason = "authentication is for IPv4 only";
    }
    if (reason != null || !b.has(AUTH_PASS)) {
      diagnostics.error(
          b.lineAt(AUTH_TYPE),
          "authentication",
          reason == null ? "" : reason,
          "authentication is ignored",
          version == 3 ? "remove the block, or use version 2 on all routers" : "");
      return new Authentication.None();
    }
    return switch (b.get(AUTH_TYPE)) {
      case PASS -> new Authentication.Pass(b.get(AUTH_PASS));
      case AH -> new Authentication.Ah(b.get(AUTH_PASS));
    };
  }

  /** {@code auth_hmac}; null: none. */
  @Nullable HmacAuthentication hmac(InstanceBuilder b, boolean strict) {
    if (b.hmac == null) {
      return null;
    }
    if (b.has(AUTH_TYPE)) {
      diagnostics.error(
          b.lineAt(AUTH_TYPE),
          "authentication",
          "auth_hmac and authentication exclude one another",
          "authentication is dropped",
          "");
    }
    if (!b.hmac.activeKeyKnown()) {
      diagnostics.error(
          b.hmac.at,
          "no-active-key",
          "active_key " + b.hmac.get(ACTIVE_KEY) + " is not defined",
          "auth_hmac is dropped",
          "");
      return null;
    }
    return b.hmac.build(b.get(ADVERT_INT), strict);
  }
}
