package dev.sluice.config.read.vrrp;

import dev.sluice.config.model.script.Secrecy;
import dev.sluice.config.read.vrrp.InstanceBuilder.AuthenticationType;
import dev.sluice.config.table.Args;
import dev.sluice.config.table.Block;
import dev.sluice.config.table.Types;
import dev.sluice.linux.ByteText;
import java.util.Arrays;
import java.util.List;
import java.util.Map;

/** The block {@code authentication} of {@code vrrp_instance}. */
final class AuthenticationRows {
  private AuthenticationRows() {}

  static void add(Block<InstanceBuilder> table) {
    Block<InstanceBuilder> authentication = Block.named("authentication");
    authentication
        .rowAt(
            "auth_type",
            Types.oneOf(Map.of("PASS", AuthenticationType.PASS, "AH", AuthenticationType.AH)),
            (b, v, a) -> {
              b.authType = v;
              b.authAt = a.line();
            })
        .meaning("PASS (a password in clear) or AH (HMAC-MD5 in an IPsec header).");
    authentication
        .rowAt(
            "auth_pass",
            Types.samples(Types.text("PASSWORD"), List.of("12345678"), List.of("123456789")),
            AuthenticationRows::password)
        .secret(Secrecy.VALUE)
        .meaning("The password, eight bytes at most.");
    table
        .block("authentication", "", authentication, (b, args) -> b, (b, child, context) -> {})
        .meaning("Authentication of version 2 adverts; version 3 has none.");
  }

  private static void password(InstanceBuilder b, String value, Args args) {
    b.authPassword = value;
    byte[] bytes = ByteText.bytes(value);
    if (bytes.length > 8) {
      args.diagnostics()
          .error(
              args.end(),
              "password-too-long",
              "auth_pass is longer than 8 bytes",
              "only the first 8 are used",
              "the other routers cut it, too; a shorter one shows what is really compared");
      b.authPassword = ByteText.of(Arrays.copyOf(bytes, 8));
    }
  }
}
