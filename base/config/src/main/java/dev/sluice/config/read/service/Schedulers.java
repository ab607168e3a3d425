package dev.sluice.config.read.service;

import dev.sluice.config.model.service.VirtualServer;
import java.util.LinkedHashMap;
import java.util.Map;

/** The schedulers, as values of a keyword. */
final class Schedulers {
  static final Map<String, String> BY_NAME = new LinkedHashMap<>();

  static {
    for (String name : VirtualServer.Scheduling.SCHEDULERS) {
      BY_NAME.put(name, name);
    }
  }

  private Schedulers() {}
}
