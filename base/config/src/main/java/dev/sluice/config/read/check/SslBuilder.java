package dev.sluice.config.read.check;

import dev.sluice.config.model.check.ClientCertificate;
import dev.sluice.config.model.script.Secrecy;
import dev.sluice.config.pem.SslProblem;
import dev.sluice.config.table.Block;
import dev.sluice.config.table.Context;
import dev.sluice.config.table.Types;
import dev.sluice.config.text.Diagnostics.Effect;
import dev.sluice.config.text.TextSpan;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** {@code SSL} while it is read, and its table. */
public final class SslBuilder {
  public static final Block<SslBuilder> TABLE = Block.named("SSL");

  private final TextSpan at;
  private final Map<String, TextSpan> files = new HashMap<>();
  private @Nullable String password;
  private @Nullable String authority;
  private @Nullable String certificate;
  private @Nullable String key;

  public SslBuilder(TextSpan at) {
    this.at = at;
  }

  public ClientCertificate build(Context context) {
    var built = new ClientCertificate(password, authority, certificate, key);
    for (SslProblem p : context.environment().problems(built)) {
      // keepalived finds out when it begins to check, and then ends all of its checks.
      context
          .diagnostics()
          .add(
              p.severity(),
              Effect.NONE,
              p.code(),
              files.getOrDefault(p.file(), at),
              p.message(),
              p.consequence(),
              p.remedy());
    }
    return built;
  }

  static {
    TABLE
        .row("password", Types.text("PASSWORD"), (b, v) -> b.password = v)
        .secret(Secrecy.VALUE)
        .meaning("Password of the key.");
    TABLE
        .rowAt(
            "ca",
            Types.text("FILE"),
            (b, v, a) -> {
              b.authority = v;
              b.files.put(v, a.words().get(1).at());
            })
        .meaning("CA certificates, for verify.");
    TABLE
        .rowAt(
            "certificate",
            Types.text("FILE"),
            (b, v, a) -> {
              b.certificate = v;
              b.files.put(v, a.words().get(1).at());
            })
        .meaning("The client certificate and its intermediates.");
    TABLE
        .rowAt(
            "key",
            Types.text("FILE"),
            (b, v, a) -> {
              b.key = v;
              b.files.putIfAbsent(v, a.words().get(1).at());
            })
        .standard("the file of certificate")
        .meaning("Its key.");
  }
}
