//! Stores the file of an organization's logo.

use marquee_cluster::replica::Replica;
use marquee_images::MasterImage;
use marquee_state::catalog::cache::CatalogUsage;
use marquee_state::catalog::images::ImageOwner;
use marquee_state::catalog::presentation::{CatalogImage, CropFocus, ImageHash, ImageRole};
use marquee_state::organizations::Organization;

use super::{AddImageError, ImageService};
use crate::catalog::CatalogWriter;

impl ImageService {
    /// Checks the organization's image quota and replicates a logo's file. The caller must be authorized, and then
    /// stores the result in the profile.
    pub(crate) async fn store_logo(
        &self,
        replica: &Replica,
        organization: &Organization,
        master: MasterImage,
    ) -> Result<CatalogImage, AddImageError> {
        let logo = CatalogImage {
            hash: ImageHash::from_content(&master.file),
            bytes: master.file.len() as u32,
            width: master.width,
            height: master.height,
            role: ImageRole::Gallery,
            alt: String::new(),
            focus: CropFocus { x: 50, y: 50 },
            preview: master.preview.into(),
        };
        let replaced = organization.profile.logo.as_ref().map_or(0, |old| old.bytes);
        let added = CatalogUsage {
            image_bytes: logo.bytes.saturating_sub(replaced).into(),
            ..CatalogUsage::default()
        };
        CatalogWriter::new(replica.clone(), organization.id.owner(), false).check_quotas(added)?;
        self.store.replicate(ImageOwner::Organization(organization.id), master.file.into()).await?;
        Ok(logo)
    }
}
