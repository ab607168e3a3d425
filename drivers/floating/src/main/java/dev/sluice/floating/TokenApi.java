package dev.sluice.floating;

import dev.sluice.announce.provider.ProviderAnswer.Reason;
import dev.sluice.config.model.address.FloatingAddress;
import dev.sluice.linux.FileError;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Objects;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;

/** A JSON API with a bearer token, which is read from its file for each request. */
final class TokenApi {
  private static final int LONGEST_TOKEN = 4096;

  private final URI base;
  private final Path tokenFile;
  private final FloatingAddress.@Nullable Proxy proxy;
  private final BiFunction<Http.Response, Json, Refusal> errors;
  final Account account;
  final Account.Reader reader;

  /** {@code errors} reads the provider's form of an error. */
  TokenApi(
      FloatingAddress settings,
      Account account,
      String usualBase,
      BiFunction<Http.Response, Json, Refusal> errors) {
    this.base = Objects.requireNonNullElse(settings.access().endpoint(), URI.create(usualBase));
    this.tokenFile = Objects.requireNonNull(settings.access().tokenFile());
    this.proxy = settings.access().proxy();
    this.errors = errors;
    this.account = account;
    this.reader = account.new Reader();
  }

  Json get(String path) throws Refusal {
    return send("GET", path, null);
  }

  /** As {@link #get}, with one request for all addresses that ask at the same time. */
  Json getShared(String path) throws Refusal {
    return reader.ask(path, Json.class, () -> get(path));
  }

  Json send(String method, String path, @Nullable Map<String, Object> body) throws Refusal {
    String token = token();
    URI url = URI.create(base + path);
    Http.Response response =
        Http.send(
            method,
            url,
            Map.of("Authorization", "Bearer " + token, "Content-Type", "application/json"),
            body == null ? null : Json.write(body),
            HttpProxy.of(url, proxy, System.getenv()));
    account.count(response);
    Json answer = Json.parse(response.body());
    if (!response.isOk()) {
      Refusal error = errors.apply(response, answer);
      throw new Refusal(
          error.reason,
          error.code,
          String.valueOf(error.getMessage()).replace(token, "***"),
          error.retryAfter());
    }
    return answer;
  }

  private String token() throws Refusal {
    if (Files.exists(tokenFile) && !Files.isRegularFile(tokenFile)) {
      throw new Refusal(Reason.DENIED, "token_file " + tokenFile + " is not a regular file");
    }
    try (InputStream in = Files.newInputStream(tokenFile)) {
      String token =
          new String(in.readNBytes(LONGEST_TOKEN + 1), StandardCharsets.UTF_8)
              .replace("\uFEFF", "")
              .strip();
      if (token.length() > LONGEST_TOKEN || !token.matches("[A-Za-z0-9._~+/-]+=*")) {
        throw new Refusal(
            Reason.DENIED,
            "token_file " + tokenFile + " has to contain the token and nothing else");
      }
      return token;
    } catch (IOException e) {
      throw new Refusal(
          Reason.DENIED, "cannot read token_file " + tokenFile + ": " + FileError.reason(e));
    }
  }
}
