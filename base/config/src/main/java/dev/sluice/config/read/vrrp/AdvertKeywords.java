package dev.sluice.config.read.vrrp;

import static dev.sluice.config.read.global.BufferKeywords.VRRP_RX_BUFS_POLICY;
import static dev.sluice.config.read.global.GlobalVrrpKeywords.GLOBAL_V3_CHECKSUM_AS_V2;
import static dev.sluice.config.read.vrrp.ElectionKeywords.SKIP_CHECK_ADV_ADDR;

import dev.sluice.config.model.script.Secrecy;
import dev.sluice.config.model.vrrp.Authentication;
import dev.sluice.config.model.vrrp.HmacAuthentication;
import dev.sluice.config.model.vrrp.VrrpInstance;
import dev.sluice.config.table.Args;
import dev.sluice.config.table.Block;
import dev.sluice.config.table.Setting;
import dev.sluice.config.table.Types;
import dev.sluice.config.table.Values;
import dev.sluice.linux.ByteText;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The keywords of {@code vrrp_instance} for the contents of adverts. */
final class AdvertKeywords {
  static final Block<Values> CHECKSUMS = Block.part();
  static final Block<InstanceBuilder> AUTHENTICATION = Block.part();
  static final Block<InstanceBuilder> ROWS = Block.part();
  private static final Block<InstanceBuilder> PASSWORDS = Block.named("authentication");

  /** False: {@code never}. */
  private static final Setting<Boolean> OLD_UNICAST_CHECKSUM =
      CHECKSUMS
          .value("old_unicast_checksum", Types.optional(Types.oneOf(Map.of("never", false)), true))
          .standard("detected")
          .meaning("Checksum of keepalived 1.3.6 and older.");

  private static final Setting<Boolean> V3_CHECKSUM_AS_V2 =
      CHECKSUMS
          .value("v3_checksum_as_v2", Types.optionalBool())
          .inherits(GLOBAL_V3_CHECKSUM_AS_V2)
          .standard("the global one")
          .since("2.3")
          .meaning(
              "Version 3 checksum without pseudo header, as in RFC 9568 and on Cisco routers.");

  static final Setting<AuthenticationType> AUTH_TYPE =
      PASSWORDS
          .value(
              "auth_type",
              Types.oneOf(Map.of("PASS", AuthenticationType.PASS, "AH", AuthenticationType.AH)))
          .meaning("PASS (a password in clear) or AH (HMAC-MD5 in an IPsec header).");

  static final Setting<String> AUTH_PASS =
      PASSWORDS
          .value(
              "auth_pass",
              Types.samples(Types.text("PASSWORD"), List.of("12345678"), List.of("123456789")),
              AdvertKeywords::password)
          .secret(Secrecy.VALUE)
          .meaning("The password, eight bytes at most.");

  static {
    AUTHENTICATION
        .block("authentication", "", PASSWORDS, (b, _) -> b, (_, _, _) -> {})
        .meaning("Authentication of version 2 adverts; version 3 has none.");
    ROWS.block(
            "auth_hmac",
            "",
            HmacBuilder.TABLE,
            (_, args) -> new HmacBuilder(args.at()),
            (b, hmac, _) -> b.hmac = hmac)
        .since("2.4")
        .meaning("Adverts carry an HMAC-SHA256.");
  }

  private static final Setting<Integer> KERNEL_RX_BUF_SIZE =
      ROWS.value("kernel_rx_buf_size", Types.integer(0, Integer.MAX_VALUE))
          .byDefault(0)
          .standard("the kernel's")
          .meaning("Receive buffer of the socket, in bytes.");

  enum AuthenticationType {
    PASS,
    AH
  }

  private AdvertKeywords() {}

  /** With the values that were corrected. */
  static VrrpInstance.Adverts build(
      InstanceBuilder b,
      int version,
      Authentication authentication,
      boolean ownerIgnores,
      @Nullable HmacAuthentication hmac) {
    int buffer = b.get(KERNEL_RX_BUF_SIZE);
    return new VrrpInstance.Adverts(
        version,
        authentication,
        hmac,
        !b.get(V3_CHECKSUM_AS_V2),
        b.get(OLD_UNICAST_CHECKSUM, false),
        !b.get(OLD_UNICAST_CHECKSUM, true),
        b.get(SKIP_CHECK_ADV_ADDR),
        ownerIgnores,
        buffer > 0 ? buffer : policyBytes(b.global.find(VRRP_RX_BUFS_POLICY)));
  }

  /**
   * The bytes in vrrp_rx_bufs_policy: its words MTU and ADVERT ask for less than we take anyway.
   */
  private static long policyBytes(@Nullable String policy) {
    return policy != null && policy.matches("\\d{1,9}") ? Long.parseLong(policy) : 0;
  }

  private static String password(Values b, String value, Args args) {
    byte[] bytes = ByteText.bytes(value);
    if (bytes.length > 8) {
      args.diagnostics()
          .error(
              args.end(),
              "password-too-long",
              "auth_pass is longer than 8 bytes",
              "only the first 8 are used",
              "the other routers cut it, too; a shorter one shows what is really compared");
      return ByteText.of(Arrays.copyOf(bytes, 8));
    }
    return value;
  }
}
