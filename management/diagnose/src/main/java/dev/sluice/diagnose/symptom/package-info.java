/**
 * Explains symptoms of clients that are not served, and probes links and servers for their causes.
 */
@NullMarked
package dev.sluice.diagnose.symptom;

import org.jspecify.annotations.NullMarked;
