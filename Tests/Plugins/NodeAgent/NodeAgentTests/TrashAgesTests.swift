import Documents
import Testing
import Volumes

struct TrashAgesTests {
    @Test func `A folder ages by running time alone, across restarts`() {
        var ages = TrashAges(saved: "damaged")
        ages.advance([1], byMilliseconds: .max, revision: 50)
        #expect(ages.older(thanSeconds: 1).isEmpty && ages.older(thanSeconds: 0).count == 1)
        ages.advance([1, 2], byMilliseconds: 6000, revision: 60)
        ages = TrashAges(saved: ages.saved)
        ages.advance([1, 2], byMilliseconds: 4000, revision: 70)
        #expect(ages.older(thanSeconds: 10).map(\.revision) == [50])
        ages.advance([2], byMilliseconds: .max, revision: 9)
        #expect(ages.older(thanSeconds: 10).map(\.revision) == [9])
        #expect(ages.older(thanSeconds: .max).isEmpty)
    }
}
