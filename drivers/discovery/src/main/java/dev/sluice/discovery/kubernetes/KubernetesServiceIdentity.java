package dev.sluice.discovery.kubernetes;

import java.time.Instant;

/**
 * Identifies the Kubernetes Service behind an address and port, so that the director notices when
 * another Service takes them over.
 *
 * @param uid the Service's UID, which changes if the Service is deleted and created again
 */
public record KubernetesServiceIdentity(String uid, Instant created) {}
