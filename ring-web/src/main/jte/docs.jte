@import io.ringdaemon.web.page.DocsPage
@param DocsPage page
@template.layout(frame = page.frame(), content = @`
<div class="manual">
<%-- A style can't open a details element, so narrow screens get a folded copy of the menu. --%>
<details>
<summary>All pages of the manual</summary>
@template.docsMenu(page = page)
</details>
<article class="docs">
$unsafe{page.html()}
</article>
@template.docsMenu(page = page)
</div>
`)
