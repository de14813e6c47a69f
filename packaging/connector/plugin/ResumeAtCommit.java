package daybook;

import java.util.Map;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.connect.data.Struct;
import org.apache.kafka.connect.source.SourceRecord;
import org.apache.kafka.connect.transforms.Transformation;

/**
 * Makes Debezium's PostgreSQL connector resume after the last transaction that it has sent completely.
 *
 * <p>Kafka Connect can store the offset of any record. Debezium skips changes when it resumes from some offsets inside
 * a transaction. This transformation replaces those offsets with the offset of the preceding commit, so a restart sends
 * the interrupted transaction again from its beginning. Keys, values and headers stay as they are.
 */
public final class ResumeAtCommit implements Transformation<SourceRecord> {
  private static final String COMMIT_LSN = "lsn_commit";
  private static final String PROCESSED_LSN = "lsn_proc";

  private Object resumeLsn;

  @Override
  public SourceRecord apply(SourceRecord record) {
    // Connect stores the offset of the record that it passed in, so the map must be changed in place.
    @SuppressWarnings("unchecked")
    Map<String, Object> offset = (Map<String, Object>) record.sourceOffset();
    if (offset == null || offset.get(PROCESSED_LSN) == null) {
      return record; // streaming has not begun
    }
    // A heartbeat can carry the position of a commit before the END record of that transaction is sent.
    if (resumeLsn == null || offset.get("transaction_id") == null || isEnd(record)) {
      // Before the first commit, any position in the first transaction makes PostgreSQL send all of it.
      resumeLsn = offset.getOrDefault(COMMIT_LSN, offset.get(PROCESSED_LSN));
    }
    offset.put(COMMIT_LSN, resumeLsn);
    offset.put(PROCESSED_LSN, resumeLsn);
    offset.put("messageType", "COMMIT");
    offset.remove("lsn_events_processed");
    offset.keySet().removeIf(key -> key.startsWith("transaction_")); // its events are counted from the start again
    return record;
  }

  private static boolean isEnd(SourceRecord record) {
    return record.value() instanceof Struct value
        && value.schema().field("status") != null
        && "END".equals(value.get("status"));
  }

  @Override
  public ConfigDef config() {
    return new ConfigDef();
  }

  @Override
  public void configure(Map<String, ?> settings) {}

  @Override
  public void close() {}
}
