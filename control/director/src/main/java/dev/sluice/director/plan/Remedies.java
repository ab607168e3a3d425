package dev.sluice.director.plan;

/** Ends of sentences that name the command which explains more. */
public final class Remedies {
  private Remedies() {}

  /** For a service, with its name as a shell takes it. */
  public static String whyService(String name) {
    String word = name.contains(" ") || name.contains("[") ? '"' + name + '"' : name;
    return "; remedy: see 'sluice why service " + word + "'";
  }
}
