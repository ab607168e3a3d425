package dev.sluice.config;

import dev.sluice.config.model.check.Checker;
import dev.sluice.config.model.script.Script;
import dev.sluice.config.model.script.Secrecy;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/**
 * Masks secrets in the output of a script or the response of a server, before a check result quotes
 * that text. Such text can echo a secret: a usage message repeats an argument, and a server that
 * speaks another protocol repeats the request.
 */
public final class EchoedSecretMasker {
  /** Shorter values, such as a port or a process name, would mostly match harmless words. */
  private static final int MIN_SECRET_CHARS = 8;

  private EchoedSecretMasker() {}

  /** Masks the script's command-line arguments wherever they occur in its output. */
  public static String hide(Script script, String output) {
    return hide(script.command().subList(1, script.command().size()), output);
  }

  /**
   * Masks the request's query string, header values and body wherever they occur in a part of the
   * response.
   */
  public static String hide(Checker.Url url, String response) {
    List<String> secrets = new ArrayList<>(List.of(secretOf("path", url.path())));
    // The additional options of the request: its method, headers and body.
    Checker.Ask ask = url.ask();
    if (ask != null) {
      for (String header : ask.headers()) {
        String value = secretOf("header", header).strip();
        secrets.add(value);
        secrets.add(value.substring(value.lastIndexOf(' ') + 1)); // the token after "Bearer"
      }
      String body = ask.body();
      secrets.add(body == null ? "" : secretOf("body", body));
    }
    return hide(secrets, response);
  }

  /**
   * Masks the given secrets in a text. It also masks the values of {@code name=value} pairs in the
   * secrets, and a secret that was truncated with an ellipsis.
   */
  public static String hide(List<String> secrets, String text) {
    List<String> pieces = new ArrayList<>(secrets);
    for (String secret : secrets) {
      for (String pair : secret.split("&", -1)) {
        pieces.add(pair.substring(pair.indexOf('=') + 1));
      }
    }
    pieces.removeIf(piece -> piece.length() < MIN_SECRET_CHARS);
    pieces.sort(Comparator.comparingInt(String::length).reversed());
    String shown = text;
    for (String piece : pieces) {
      shown = hideCutOff(piece, shown.replace(piece, Secrecy.MASK));
    }
    return shown;
  }

  private static String hideCutOff(String secret, String text) {
    int cut = text.lastIndexOf('…');
    for (int length = Math.min(cut, secret.length()); length >= MIN_SECRET_CHARS / 2; length--) {
      if (text.regionMatches(cut - length, secret, 0, length)) {
        return text.substring(0, cut - length) + Secrecy.MASK + text.substring(cut);
      }
    }
    return text;
  }

  /** Returns the part of a value that its keyword declares secret, such as the query of a path. */
  private static String secretOf(String keyword, String value) {
    return value.substring(SecretKeywords.of(keyword).secretStart(value));
  }
}
