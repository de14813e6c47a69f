import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import org.apache.pekko.serialization.SerializerWithStringManifest;

/** The number, then the text. This costs no more than the protobuf of Daybook's side. */
public final class NoteSerializer extends SerializerWithStringManifest {
    @Override
    public int identifier() {
        return 77_001;
    }

    @Override
    public String manifest(Object event) {
        return "NoteAdded";
    }

    @Override
    public byte[] toBinary(Object event) {
        Notes.NoteAdded added = (Notes.NoteAdded) event;
        byte[] text = added.text().getBytes(StandardCharsets.UTF_8);
        return ByteBuffer.allocate(Long.BYTES + text.length).putLong(added.number()).put(text).array();
    }

    @Override
    public Object fromBinary(byte[] bytes, String manifest) {
        String text = new String(bytes, Long.BYTES, bytes.length - Long.BYTES, StandardCharsets.UTF_8);
        return new Notes.NoteAdded(ByteBuffer.wrap(bytes).getLong(), text);
    }
}
