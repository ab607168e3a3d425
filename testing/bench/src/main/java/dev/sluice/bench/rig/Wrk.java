package dev.sluice.bench.rig;

import dev.sluice.lab.LabException;
import dev.sluice.lab.LabHost;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Runs the HTTP load generator wrk on a lab host, waits for it to end, and parses the request rate
 * from its output.
 */
public final class Wrk {
  private static final Pattern REQUESTS = Pattern.compile("Requests/sec: +([0-9.]+)");
  private static final Pattern ERRORS = Pattern.compile("Socket errors:.*|Non-2xx.*");

  private Wrk() {}

  /** Runs a command line of wrk, and prints the errors that it counted. */
  public static double requestsPerSecond(LabHost client, List<String> command) {
    String text = client.exec(command.toArray(String[]::new));
    Matcher errors = ERRORS.matcher(text);
    if (errors.find()) {
      System.err.println("bench: " + client + ": " + errors.group());
    }
    Matcher requests = REQUESTS.matcher(text);
    if (!requests.find()) {
      throw new LabException("wrk did not say how many requests it made: " + text);
    }
    return Double.parseDouble(requests.group(1));
  }
}
