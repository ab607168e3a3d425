package dev.sluice.diagnose.symptom;

import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.director.plan.ServiceNameLookup;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.lvs.symptom.Symptom;
import java.util.List;

/**
 * The service and the servers that a symptom concerns, together with a lookup of their configured
 * names. {@link SymptomExplainer} and its helpers use the names in sentences, and plain addresses
 * in the commands that they suggest.
 *
 * @param all whether the symptom concerns the whole service rather than single servers
 */
record NamedSymptomScope(
    VirtualServer.Key service,
    ForwardingMethod method,
    List<RealKey> servers,
    boolean all,
    ServiceNameLookup names) {
  NamedSymptomScope(Symptom.Scope scope, ServiceNameLookup names) {
    this(scope.service(), scope.method(), scope.servers(), scope.all(), names);
  }

  /** Returns the address of the first server, together with its configured name. */
  String firstServerLabel() {
    return names.hostLabel(service, servers.getFirst().address());
  }
}
