package dev.sluice.config.read.vrrp;

import static dev.sluice.config.read.vrrp.AdvertHmacBuilder.ACTIVE_KEY;
import static dev.sluice.config.read.vrrp.AdvertKeywords.AUTH_PASS;
import static dev.sluice.config.read.vrrp.AdvertKeywords.AUTH_TYPE;
import static dev.sluice.config.read.vrrp.BasicInstanceKeywords.ADVERT_INT;

import dev.sluice.config.model.vrrp.Authentication;
import dev.sluice.config.model.vrrp.HmacAuthentication;
import dev.sluice.config.text.DiagnosticCollector;
import org.jspecify.annotations.Nullable;

/**
 * Validates the {@code authentication} and {@code auth_hmac} blocks of a VRRP instance, and builds
 * their models for {@link VrrpInstanceResolver}. Authentication that conflicts with the VRRP
 * version, the address family or strict mode is reported and ignored.
 */
final class InstanceAuthenticationResolver {
  private final DiagnosticCollector diagnostics;

  InstanceAuthenticationResolver(DiagnosticCollector diagnostics) {
    this.diagnostics = diagnostics;
  }

  /** Builds the model of the {@code authentication} block, which only VRRP version 2 supports. */
  Authentication ofVersion2(VrrpInstanceBuilder b, boolean strict, boolean ipv6, int version) {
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

  /**
   * Builds the model of the {@code auth_hmac} block. Returns null if there is no such block, or if
   * its active key is not defined.
   *
   * @param version2 the result of {@link #ofVersion2}
   */
  @Nullable HmacAuthentication hmac(
      VrrpInstanceBuilder b, boolean strict, Authentication version2) {
    if (b.hmac == null) {
      return null;
    }
    if (b.has(AUTH_TYPE)) {
      // keepalived drops the authentication block here. sluice keeps it, as its released versions
      // do. Otherwise both routers would become master while only one of them is upgraded.
      boolean inUse = !(version2 instanceof Authentication.None);
      diagnostics.error(
          b.lineAt(AUTH_TYPE),
          "authentication",
          "auth_hmac and authentication exclude one another",
          inUse
              ? "sluice still uses authentication, but keepalived drops it, so sluice and keepalived"
                  + " reject each other's adverts"
              : "authentication is dropped",
          inUse ? "remove the authentication block on all routers at the same time" : "");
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
