package dev.sluice.config.read.vrrp;

import dev.sluice.config.model.script.Secrecy;
import dev.sluice.config.model.vrrp.HmacAuthentication;
import dev.sluice.config.model.vrrp.HmacAuthentication.Mode;
import dev.sluice.config.table.BlockValues;
import dev.sluice.config.table.KeywordTable;
import dev.sluice.config.table.LineArguments;
import dev.sluice.config.table.Setting;
import dev.sluice.config.table.ValueTypes;
import dev.sluice.config.text.ConfigToken;
import dev.sluice.config.text.TextSpan;
import dev.sluice.linux.LosslessUtf8;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Declares the keywords of the {@code auth_hmac} block of a VRRP instance, collects their values,
 * and builds the {@link HmacAuthentication} model. The block authenticates adverts with
 * HMAC-SHA256.
 */
final class AdvertHmacBuilder extends BlockValues {
  static final KeywordTable<AdvertHmacBuilder> TABLE = KeywordTable.named("auth_hmac");

  private static final Setting<HmacAuthentication.Key> HMAC_KEY =
      TABLE
          .value(
              "key",
              ValueTypes.withExamples(
                  ValueTypes.integer(1, 255),
                  List.of("1 0123456789abcdef0123456789abcdef"),
                  List.of("0 0123456789abcdef0123456789abcdef", "1 short", "1 hex:00")),
              AdvertHmacBuilder::key)
          .withSyntax("ID TEXT|hex:DIGITS|file:PATH")
          .secret(Secrecy.KEY_MATERIAL)
          .meaning(
              "A key of 32 to 64 bytes, with an ID from 1 to 255; may be repeated, to rotate the key.");

  static final Setting<Integer> ACTIVE_KEY =
      TABLE
          .value("active_key", ValueTypes.integer(1, 255))
          .byDefault(0)
          .defaultText("")
          .meaning("The ID of the key that signs the adverts.");

  private static final Setting<Integer> TIME_WINDOW =
      TABLE
          .value("time_window", ValueTypes.integer(1, 300))
          .defaultText("3 × advert_int, at least 5")
          .meaning("Allowed clock difference, in seconds.");

  private static final Setting<Boolean> ANTI_REPLAY =
      TABLE
          .value("anti_replay", ValueTypes.oneOf(Map.of("time", true, "monotonic", false)))
          .byDefault(true)
          .meaning(
              "How replayed adverts are detected: time also rejects those outside time_window, and needs synchronized clocks.");

  private static final Setting<Mode> MODE =
      TABLE
          .value(
              "mode",
              ValueTypes.oneOf(
                  Map.of(
                      "enforce",
                      Mode.ENFORCE,
                      "permissive",
                      Mode.PERMISSIVE,
                      "receive-only",
                      Mode.RECEIVE_ONLY)))
          .byDefault(Mode.ENFORCE)
          .meaning(
              "enforce drops adverts without an HMAC, and permissive accepts them; receive-only also signs no adverts.");

  AdvertHmacBuilder(TextSpan at) {
    super(null, at);
  }

  HmacAuthentication build(Duration advertInterval, boolean strict) {
    // The default window is three advert intervals, limited to between 5 and 300 seconds.
    int seconds = get(TIME_WINDOW, Math.clamp(3 * advertInterval.toSeconds(), 5, 300));
    return new HmacAuthentication(
        all(HMAC_KEY),
        get(ACTIVE_KEY),
        Duration.ofSeconds(seconds),
        get(ANTI_REPLAY),
        strict ? Mode.ENFORCE : get(MODE));
  }

  boolean activeKeyKnown() {
    return all(HMAC_KEY).stream().anyMatch(key -> key.id() == get(ACTIVE_KEY));
  }

  private HmacAuthentication.@Nullable Key key(int id, LineArguments args) {
    ConfigToken word = args.require("key material");
    if (word == null) {
      return null;
    }
    int length = length(word.text());
    if (length >= 0 && (length < 32 || length > 64)) {
      args.invalid(
          word,
          "key-length",
          "a key has 32 to 64 bytes, this one " + length,
          "openssl rand -hex 32 makes one: hex:…");
      return null;
    }
    if (all(HMAC_KEY).stream().anyMatch(key -> key.id() == id)) {
      args.invalid(word, "duplicate", "key " + id + " is given twice", "");
      return null;
    }
    return new HmacAuthentication.Key(id, word.text());
  }

  /** Returns the length of the key material in bytes, or -1 if it is stored in a file. */
  private static int length(String material) {
    if (material.startsWith("file:")) {
      return -1;
    }
    if (material.startsWith("hex:")) {
      return material.substring(4).matches("([0-9a-fA-F]{2})*") ? (material.length() - 4) / 2 : 0;
    }
    return LosslessUtf8.bytes(material).length;
  }
}
