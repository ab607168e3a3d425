package dev.sluice.config;

import dev.sluice.config.model.check.Checker;
import dev.sluice.config.model.script.Script;
import dev.sluice.config.model.script.Secrecy;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/**
 * Hides secrets in text that a server or a script wrote, and that a check result quotes: a usage
 * message repeats an argument, a server of another protocol repeats the request.
 */
public final class EchoedSecrets {
  /** Shorter values, such as a port or a process name, would mostly match harmless words. */
  private static final int SHORTEST = 8;

  private EchoedSecrets() {}

  /** The output of a script, without the arguments of its command. */
  public static String hide(Script script, String output) {
    return hide(script.command().subList(1, script.command().size()), output);
  }

  /** A part of a server's answer, without the query, header values and body of the request. */
  public static String hide(Checker.Url url, String answer) {
    List<String> secrets = new ArrayList<>(List.of(secretOf("path", url.path())));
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
    return hide(secrets, answer);
  }

  /** A text without these secrets, the values of {@code name=value} in them, or a cut-off copy. */
  public static String hide(List<String> secrets, String text) {
    List<String> pieces = new ArrayList<>(secrets);
    for (String secret : secrets) {
      for (String pair : secret.split("&", -1)) {
        pieces.add(pair.substring(pair.indexOf('=') + 1));
      }
    }
    pieces.removeIf(piece -> piece.length() < SHORTEST);
    pieces.sort(Comparator.comparingInt(String::length).reversed());
    String shown = text;
    for (String piece : pieces) {
      shown = hideCutOff(piece, shown.replace(piece, Secrecy.MASK));
    }
    return shown;
  }

  private static String hideCutOff(String secret, String text) {
    int cut = text.lastIndexOf('…');
    for (int length = Math.min(cut, secret.length()); length >= SHORTEST / 2; length--) {
      if (text.regionMatches(cut - length, secret, 0, length)) {
        return text.substring(0, cut - length) + Secrecy.MASK + text.substring(cut);
      }
    }
    return text;
  }

  private static String secretOf(String keyword, String value) {
    return value.substring(SecretKeywords.of(keyword).start(value));
  }
}
