package dev.sluice.diagnose.symptom;

import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.director.plan.NameLookup;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.lvs.symptom.Symptom;
import java.util.List;

/** The scope of a symptom, with the names for its sentences. Commands keep plain addresses. */
record NamedScope(
    VirtualServer.Key service,
    ForwardingMethod method,
    List<RealKey> servers,
    boolean all,
    NameLookup names) {
  NamedScope(Symptom.Scope scope, NameLookup names) {
    this(scope.service(), scope.method(), scope.servers(), scope.all(), names);
  }

  /** The machine of the first server, with its name. */
  String host() {
    return names.hostLabel(service, servers.getFirst().address());
  }
}
