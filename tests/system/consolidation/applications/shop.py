"""A shop of Oscar, Wagtail and django-guardian."""

import re
from decimal import Decimal

from django.contrib.auth.models import User
from guardian.shortcuts import assign_perm, get_objects_for_user
from oscar.core.loading import get_model
from oscar.test import factories
from wagtail.documents.models import Document
from wagtail.models import Collection, Page, PageLogEntry, ReferenceIndex, Revision, Site

from tests.system.consolidation.applications import history
from tests.system.consolidation.applications.articles.models import Article

Category, Product = get_model("catalogue", "Category"), get_model("catalogue", "Product")
Order, BasketLine = get_model("order", "Order"), get_model("basket", "Line")


def trade(name, rng):
    user = history.add_user(name, rng)
    product = factories.create_product(upc=name, title=name, partner_sku=name, partner_name=name[:2],
                                       price=Decimal(rng.randint(1, 90)), num_in_stock=20)
    category = rng.choice([None, *Category.objects.filter(depth__lt=3)]) or Category.add_root(name=f"{name} root")
    product.categories.add(category.add_child(name=f"{name} group").add_child(name=name))
    basket = factories.create_basket(empty=True)
    basket.add_product(product, rng.randint(1, 3))
    order = factories.create_order(number=name, basket=basket, user=user)
    assign_perm("order.view_order", user, order)
    history.log(user, rng.choice([order, product, user]), rng)
    parent, linked = rng.choices(list(Page.objects.filter(depth__gt=1)), k=2)
    article = parent.add_child(instance=Article(
        title=name, owner=user, product=product, body=[("page", linked), ("stars", rng.randint(1, 5))],
        introduction=f'<p><a linktype="page" id="{linked.pk}">More</a></p>'))
    article.save_revision(user=user, log_action=True).publish(user=user, skip_permission_checks=True)
    history.log(user, article, rng)
    collection = rng.choice(list(Collection.objects.all())).add_child(name=name)
    Document.objects.create(title=name, collection=collection, file="unused").tags.add(f"tag{rng.randrange(3)}")


def rearrange(rng):
    for model in (Category, Page):
        moved = rng.choice(list(model.objects.filter(depth=3)))
        targets = list(model.objects.filter(depth__gt=1).exclude(path__startswith=moved.path))
        moved.move(rng.choice(targets), "last-child")
    Category.get_last_root_node().move(Category.get_first_root_node(), "left")
    rng.choice(list(Page.objects.filter(numchild=0))).delete()
    rng.choice(list(Order.objects.all())).delete()
    rng.choice(list(User.objects.exclude(username="AnonymousUser"))).delete()


def fill(source, rng):
    Site.objects.update(hostname=f"{source}.example")
    home = Page.objects.get(depth=2)
    home.title = home.slug = source
    home.save()
    for number in range(2):  # a tree with a single root gets no proposal
        Category.add_root(name=f"{source} root {number}")
    for number in range(rng.randint(12, 16)):
        trade(f"{source}-{number}", rng)
    rearrange(rng)


def change(source, rng):
    for number in range(12):
        trade(f"{source}-live-{number}", rng)
        if number % 4 == 3:
            rearrange(rng)


def use(_source, _rng):
    """Publishing a revision overwrites the page that it refers to."""
    Site.objects.get(is_default_site=True).full_clean()
    for article in Article.objects.all():
        article.latest_revision.publish(log_action=False)


def contents(article):
    linked = Page.objects.filter(pk=re.findall(r' id="(\d+)"', article.introduction)[0]).first()
    return article.title, article.owner, article.product, linked, [block.value for block in article.body]


def describe():
    yield from history.describe()
    for model in (Category, Page, Collection):
        if any(problems := model.find_problems()):
            yield "broken tree", model.__name__, problems
        for node in model.objects.filter(depth__gt=0 if model is Category else 1):
            yield "node", node, list(node.get_ancestors()), list(node.get_children())
    for site in Site.objects.all():
        yield "site", site.hostname, site.root_page, site.root_page.is_child_of(Page.get_first_root_node())
    for user in User.objects.exclude(username="AnonymousUser"):
        yield "may view", user, list(get_objects_for_user(user, "order.view_order", accept_global_perms=False))
    for order in Order.objects.all():
        yield "order", order, order.user, order.total_incl_tax, [(x.product, x.quantity) for x in order.lines.all()]
    for line in BasketLine.objects.all():
        yield "basket line", line.product, line.line_reference == f"{line.product_id}_{line.stockrecord_id}"
    for product in Product.objects.all():
        yield "product", product, list(product.categories.all())
    for article in Article.objects.all():
        yield "article", contents(article)
        yield "used by", article, sorted(str(Page.objects.filter(pk=reference.object_id).first())
                                         for reference in ReferenceIndex.get_references_to(article))
    for revision in Revision.objects.all():
        yield "revision", revision.content_object, revision.user, contents(revision.as_object())
    for entry in PageLogEntry.objects.exclude(action="wagtail.publish", user=None):
        yield ("page log", entry.label, entry.action, Page.objects.filter(pk=entry.page_id).first(),
               User.objects.filter(pk=entry.user_id).first(),
               Page.objects.filter(pk=entry.data.get("destination", {}).get("id")).first())
    for document in Document.objects.all():
        yield "document", document, document.collection, list(document.tags.names())
