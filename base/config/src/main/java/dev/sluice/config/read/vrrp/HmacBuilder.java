package dev.sluice.config.read.vrrp;

import dev.sluice.config.model.script.Secrecy;
import dev.sluice.config.model.vrrp.HmacAuthentication;
import dev.sluice.config.model.vrrp.HmacAuthentication.Mode;
import dev.sluice.config.table.Args;
import dev.sluice.config.table.Block;
import dev.sluice.config.table.BlockValues;
import dev.sluice.config.table.Setting;
import dev.sluice.config.table.Types;
import dev.sluice.config.text.TextSpan;
import dev.sluice.config.text.Word;
import dev.sluice.linux.ByteText;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** {@code auth_hmac} while it is read, and its table. */
final class HmacBuilder extends BlockValues {
  static final Block<HmacBuilder> TABLE = Block.named("auth_hmac");

  private static final Setting<HmacAuthentication.Key> HMAC_KEY =
      TABLE
          .value(
              "key",
              Types.samples(
                  Types.integer(1, 255),
                  List.of("1 0123456789abcdef0123456789abcdef"),
                  List.of("0 0123456789abcdef0123456789abcdef", "1 short", "1 hex:00")),
              HmacBuilder::key)
          .secret(Secrecy.KEY_MATERIAL)
          .meaning(
              "ID MATERIAL: plain text, hex:… or file:PATH, 32 to 64 bytes; several for rotation.");

  static final Setting<Integer> ACTIVE_KEY =
      TABLE
          .value("active_key", Types.integer(1, 255))
          .byDefault(0)
          .standard("")
          .meaning("The key used for sending.");

  private static final Setting<Integer> TIME_WINDOW =
      TABLE
          .value("time_window", Types.integer(1, 300))
          .standard("3 × advert_int, at least 5,")
          .meaning("Allowed clock difference, in seconds.");

  private static final Setting<Boolean> ANTI_REPLAY =
      TABLE
          .value("anti_replay", Types.oneOf(Map.of("time", true, "monotonic", false)))
          .byDefault(true)
          .meaning("How replayed adverts are detected.");

  private static final Setting<Mode> MODE =
      TABLE
          .value(
              "mode",
              Types.oneOf(
                  Map.of(
                      "enforce",
                      Mode.ENFORCE,
                      "permissive",
                      Mode.PERMISSIVE,
                      "receive-only",
                      Mode.RECEIVE_ONLY)))
          .byDefault(Mode.ENFORCE)
          .meaning("What happens with adverts that carry no HMAC.");

  HmacBuilder(TextSpan at) {
    super(null, at);
  }

  HmacAuthentication build(Duration advertInterval, boolean strict) {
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

  private HmacAuthentication.@Nullable Key key(int id, Args args) {
    Word word = args.require("key material");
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

  /** Bytes of the material; -1 where it lies in a file. */
  private static int length(String material) {
    if (material.startsWith("file:")) {
      return -1;
    }
    if (material.startsWith("hex:")) {
      return material.substring(4).matches("([0-9a-fA-F]{2})*") ? (material.length() - 4) / 2 : 0;
    }
    return ByteText.bytes(material).length;
  }
}
