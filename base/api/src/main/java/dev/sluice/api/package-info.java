/**
 * The JSON encoding, the error response, the daemon's directories, and the other types that all
 * requests and responses share. The daemon, the commands and the HTTP server all depend on this
 * module.
 *
 * <p>The subpackages contain the records by subject. A record's components are its JSON fields, so
 * components may be added but never renamed. The Javadoc of the records that HTTP uses becomes
 * their description in {@code openapi.json}. In type names, "answer" means response, "question"
 * means request, and "order" means command.
 */
@NullMarked
package dev.sluice.api;

import org.jspecify.annotations.NullMarked;
