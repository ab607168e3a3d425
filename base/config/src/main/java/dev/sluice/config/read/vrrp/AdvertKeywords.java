package dev.sluice.config.read.vrrp;

import static dev.sluice.config.read.global.GlobalVrrpKeywords.GLOBAL_V3_CHECKSUM_AS_V2;
import static dev.sluice.config.read.global.SocketBufferKeywords.VRRP_RX_BUFS_POLICY;
import static dev.sluice.config.read.vrrp.ElectionKeywords.SKIP_CHECK_ADV_ADDR;

import dev.sluice.config.model.script.Secrecy;
import dev.sluice.config.model.vrrp.Authentication;
import dev.sluice.config.model.vrrp.HmacAuthentication;
import dev.sluice.config.model.vrrp.VrrpInstance;
import dev.sluice.config.table.KeywordTable;
import dev.sluice.config.table.LineArguments;
import dev.sluice.config.table.ParsedValues;
import dev.sluice.config.table.Setting;
import dev.sluice.config.table.ValueTypes;
import dev.sluice.linux.LosslessUtf8;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Declares the keywords of {@code vrrp_instance} for the checksum and the authentication of adverts
 * and for the receive buffer, and builds their model.
 */
final class AdvertKeywords {
  static final KeywordTable<ParsedValues> CHECKSUMS = KeywordTable.part();
  static final KeywordTable<VrrpInstanceBuilder> AUTHENTICATION = KeywordTable.part();
  static final KeywordTable<VrrpInstanceBuilder> KEYWORDS = KeywordTable.part();
  private static final KeywordTable<VrrpInstanceBuilder> AUTHENTICATION_TABLE =
      KeywordTable.named("authentication");

  /** The value is true for the bare keyword, and false if its argument is {@code never}. */
  private static final Setting<Boolean> OLD_UNICAST_CHECKSUM =
      CHECKSUMS
          .value(
              "old_unicast_checksum",
              ValueTypes.optional(ValueTypes.oneOf(Map.of("never", false)), true))
          .defaultText("detected")
          .meaning("Checksum of keepalived 1.3.6 and older.");

  private static final Setting<Boolean> V3_CHECKSUM_AS_V2 =
      CHECKSUMS
          .value("v3_checksum_as_v2", ValueTypes.optionalBool())
          .inherits(GLOBAL_V3_CHECKSUM_AS_V2)
          .defaultText("the global one")
          .since("2.3")
          .meaning(
              "Version 3 checksum without pseudo header, as in RFC 9568 and on Cisco routers.");

  static final Setting<AuthenticationType> AUTH_TYPE =
      AUTHENTICATION_TABLE
          .value(
              "auth_type",
              ValueTypes.oneOf(
                  Map.of("PASS", AuthenticationType.PASS, "AH", AuthenticationType.AH)))
          .meaning("PASS (a password in clear) or AH (HMAC-MD5 in an IPsec header).");

  static final Setting<String> AUTH_PASS =
      AUTHENTICATION_TABLE
          .value(
              "auth_pass",
              ValueTypes.withExamples(
                  ValueTypes.text("PASSWORD"), List.of("12345678"), List.of("123456789")),
              AdvertKeywords::truncatePassword)
          .secret(Secrecy.VALUE)
          .meaning("The password, eight bytes at most.");

  static {
    AUTHENTICATION
        .block("authentication", "", AUTHENTICATION_TABLE, (b, _) -> b, (_, _, _) -> {})
        .meaning("Authentication of version 2 adverts; version 3 has none.");
    KEYWORDS
        .block(
            "auth_hmac",
            "",
            AdvertHmacBuilder.TABLE,
            (_, args) -> new AdvertHmacBuilder(args.at()),
            (b, hmac, _) -> b.hmac = hmac)
        .since("2.4")
        .meaning("Adverts carry an HMAC-SHA256.");
  }

  private static final Setting<Integer> KERNEL_RX_BUF_SIZE =
      KEYWORDS
          .value("kernel_rx_buf_size", ValueTypes.integer(0, Integer.MAX_VALUE))
          .byDefault(0)
          .defaultText("the kernel's")
          .meaning("Receive buffer of the socket, in bytes.");

  enum AuthenticationType {
    PASS,
    AH
  }

  private AdvertKeywords() {}

  /** Builds the model from the parsed values and the arguments, which the caller has corrected. */
  static VrrpInstance.Adverts build(
      VrrpInstanceBuilder b,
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
   * Returns the buffer size that {@code vrrp_rx_bufs_policy} gives in bytes, or else 0. The values
   * MTU and ADVERT are ignored, because they request less than sluice's default.
   */
  private static long policyBytes(@Nullable String policy) {
    return policy != null && policy.matches("\\d{1,9}") ? Long.parseLong(policy) : 0;
  }

  private static String truncatePassword(ParsedValues b, String value, LineArguments args) {
    byte[] bytes = LosslessUtf8.bytes(value);
    if (bytes.length > 8) {
      args.diagnostics()
          .error(
              args.end(),
              "password-too-long",
              "auth_pass is longer than 8 bytes",
              "only the first 8 are used",
              "the other routers cut it, too; a shorter one shows what is really compared");
      return LosslessUtf8.of(Arrays.copyOf(bytes, 8));
    }
    return value;
  }
}
